// Runs a deterministic program under ssirun on a simulated host (hosts.h) and
// compares the result with a native run. Used by the tests in test/hosts.
#ifndef SSI_TEST_HOSTS_HOST_JOB_H_
#define SSI_TEST_HOSTS_HOST_JOB_H_

#include <chrono>
#include <string>

#include "hosts/hosts.h"

namespace ssi::test {

// A program with fixed input and output. It takes a minute, but finishes
// quickly once the file `stop` exists in its directory.
struct HostProgram {
  std::string name;     // of its working process
  std::string command;  // for a shell
};
extern const HostProgram kReadsAndWrites;
extern const HostProgram kStartsOthers;

// The job's directory holds the program's files, `out`, ssirun's messages in
// `err`, and its pid in `pid`.
class HostJob {
 public:
  // `directory` is below HOME or shared by all hosts. The native run there is
  // complete when this returns.
  HostJob(const Hosts& hosts, std::string host, std::string directory,
          const HostProgram& program, const std::string& options = "");

  // Migrates the working process, or the job if it migrates as a whole. Returns
  // false if it is not on `node` afterwards.
  [[nodiscard]] bool MoveTo(const std::string& node) const;
  // Lets the job finish. Returns "right" if it matches the native run, "125" if
  // ssirun failed with an explanation, and otherwise the problem.
  [[nodiscard]] std::string End(std::chrono::seconds limit);

  [[nodiscard]] const std::string& directory() const { return directory_; }

 private:
  [[nodiscard]] std::string Judge() const;

  const Hosts& hosts_;
  std::string host_;
  std::string directory_;
  std::string name_;
  Child shell_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_HOSTS_HOST_JOB_H_
