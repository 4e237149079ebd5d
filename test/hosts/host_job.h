#ifndef SSI_TEST_HOSTS_HOST_JOB_H_
#define SSI_TEST_HOSTS_HOST_JOB_H_

#include <chrono>
#include <string>

#include "hosts/hosts.h"

namespace ssi::test {

// What they read, write and print is always the same. They take a minute, but
// hurry as soon as there is a file `stop` in their folder.
struct HostProgram {
  std::string name;     // of its process that computes
  std::string command;  // for a shell
};
extern const HostProgram kReadsAndWrites;
extern const HostProgram kStartsOthers;

// `ssirun` on a host, in a folder of its own: the program's files, `out`, what
// ssirun says in `err`, its number in `pid`.
class HostJob {
 public:
  // `directory` is below the home folder, or where all hosts see it. The program
  // has run there without ssirun before this returns.
  HostJob(const Hosts& hosts, std::string host, std::string directory,
          const HostProgram& program, const std::string& options = "");

  // `ssictl migrate PID NODE` for the one that computes, or for all of the job
  // where it moves as a whole; false if it is not there then.
  [[nodiscard]] bool MoveTo(const std::string& node) const;
  // Lets it end. "right": as it did without ssirun; "125": ssirun has said in
  // words why it could not; else what is wrong.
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
