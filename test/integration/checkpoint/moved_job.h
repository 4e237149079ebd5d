// Migrates a job between two sets of namespaces on this machine, as between two
// nodes: memory through a socket, the rest through CRIU images. Used by
// moved_memory_test.cc.
#ifndef SSI_TEST_INTEGRATION_CHECKPOINT_MOVED_JOB_H_
#define SSI_TEST_INTEGRATION_CHECKPOINT_MOVED_JOB_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/space/job_namespaces.h"
#include "support/child.h"

namespace ssi::test {

// One side of the migration: a fork of the test in its own namespaces, which
// reports its progress and waits for commands.
class Side {
 public:
  // `does` gets the fd for reports and commands.
  explicit Side(const std::function<Status(int)>& does);
  ~Side();
  Side(const Side&) = delete;
  Side& operator=(const Side&) = delete;
  Side(Side&&) = delete;
  Side& operator=(Side&&) = delete;

  // Returns the next report, or "" if the process has exited.
  [[nodiscard]] std::string Hear() const;
  void Tell(char word) const;
  // Returns the descendants of the first process, keyed by their inner pids.
  [[nodiscard]] std::map<pid_t, pid_t> Processes() const;

 private:
  checkpoint::JobNamespaces space_;
  pid_t first_ = -1;
  UniqueFd words_;
};

class MovedJob {
 public:
  // `command` is a guest that prints something once it is running.
  explicit MovedJob(std::vector<std::string> command);

  // Leaves both copies stopped. Returns "" or an error message.
  std::string CopyThere();
  // Describes the pages that differ between the copies. Returns "" if some were
  // compared and all match.
  [[nodiscard]] std::string Differences() const;
  // Returns the size of CRIU's images, which must exclude the large mappings.
  [[nodiscard]] std::uint64_t SizeOfImages() const;
  // Kill one copy and run the other to completion. Return its status and
  // output.
  std::string GoOnThere();
  std::string GoOnHere();

 private:
  Status Leave(int words);
  Status Arrive(int words);
  [[nodiscard]] std::string Finish(const Side& side) const;

  TemporaryDirectory directory_;
  std::vector<std::string> command_;
  UniqueFd from_;
  UniqueFd to_;
  std::unique_ptr<Side> here_;
  std::unique_ptr<Side> there_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_CHECKPOINT_MOVED_JOB_H_
