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
#include "checkpoint/space/job_space.h"
#include "support/child.h"

namespace ssi::test {

// A process of this program in a space of its own, which says how far it is and
// waits to be told what comes next.
class Side {
 public:
  // `does` gets the descriptor for both.
  explicit Side(const std::function<Status(int)>& does);
  ~Side();
  Side(const Side&) = delete;
  Side& operator=(const Side&) = delete;
  Side(Side&&) = delete;
  Side& operator=(Side&&) = delete;

  // What it says next; "" where it has ended.
  [[nodiscard]] std::string Hear() const;
  void Tell(char word) const;
  // All processes below the first one, by their numbers inside.
  [[nodiscard]] std::map<pid_t, pid_t> Processes() const;

 private:
  checkpoint::JobSpace space_;
  pid_t first_ = -1;
  UniqueFd words_;
};

// A job that moves from one space to another on this machine, as between two
// nodes: its memory through a socket, the rest by criu's images in a folder.
class MovedJob {
 public:
  // `command`: a guest and its arguments; it writes something once it works.
  explicit MovedJob(std::vector<std::string> command);

  // Then both are there, stopped. "" or an error in words.
  std::string CopyThere();
  // Of the pages of all processes, those that are not the same; "" if there are
  // none, and some are.
  [[nodiscard]] std::string Differences() const;
  // Bytes of criu's images, which are to have none of the large areas.
  [[nodiscard]] std::uint64_t SizeOfImages() const;
  // Ends one of them and lets the other go on to its end: how that was, and all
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
