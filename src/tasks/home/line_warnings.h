// Warns of lines that work under plain `ssirun -q` but may lose data as direct
// tasks. Each kind is reported once.
#ifndef SSI_TASKS_HOME_LINE_WARNINGS_H_
#define SSI_TASKS_HOME_LINE_WARNINGS_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tasks/batch/executor.h"
#include "tasks/home/sharing.h"

namespace ssi::tasks {

class LineWarnings {
 public:
  // `caller` is borrowed.
  LineWarnings(const CallerPaths& caller, bool has_private_tmp)
      : caller_(caller), has_private_tmp_(has_private_tmp) {}

  std::vector<std::string> Check(const batch::Task& task);

 private:
  enum class Kind : std::uint8_t { kCommonAppend, kLocalPath };

  std::string CheckAppends(const batch::Task& task);
  std::string CheckPaths(const batch::Task& task);
  [[nodiscard]] bool IsLocalScratch(std::string directory) const;

  const CallerPaths& caller_;
  bool has_private_tmp_;
  std::set<Kind> reported_;
  // With the first task's id and line number.
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> appended_;
  std::set<std::string> checked_;  // directories
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_LINE_WARNINGS_H_
