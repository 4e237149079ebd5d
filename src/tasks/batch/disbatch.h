// Expands disBatch's PREFIX, SUFFIX and REPEAT into lines that stand alone, so
// that the journal and the list of failed lines need no directives. Pure.
#ifndef SSI_TASKS_BATCH_DISBATCH_H_
#define SSI_TASKS_BATCH_DISBATCH_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi::batch {

class DisbatchExpander {
 public:
  using OnLine = std::function<void(std::string)>;

  explicit DisbatchExpander(const std::string& task_file)
      : name_(task_file.substr(task_file.rfind('/') + 1)) {}

  // Takes the next line of the file, and calls `on_line` for each that it
  // stands for. Fails for a malformed REPEAT.
  Status Expand(const std::string& line, const OnLine& on_line);

 private:
  static constexpr std::int64_t kNotRepeated = -1;

  Status Repeat(std::string_view arguments, const OnLine& on_line);
  std::string NextTask(std::string_view command, std::int64_t repeat_index);

  std::string name_;
  std::string prefix_;
  std::string suffix_;
  bool has_directives_ = false;
  std::int64_t line_number_ = 0;
  std::int64_t next_id_ = 0;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_DISBATCH_H_
