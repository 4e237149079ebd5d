// Joins a worker to its home node, through the addresses in its pool's
// directory. Used by AllocationWatch.
#ifndef SSI_NODE_ALLOCATION_HOME_FINDER_H_
#define SSI_NODE_ALLOCATION_HOME_FINDER_H_

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/loop.h"
#include "base/worker_threads.h"
#include "node/membership/peers.h"

namespace ssi {

// The file has home's name, and then one HOST:PORT on each line. It is read
// often while home is down, since a restart changes the port. It is also read
// at intervals while home is up, since another node may take the pool over.
//
// Owner:   AllocationWatch.
// Threads: event loop thread only; the file is read on another.
class HomeFinder {
 public:
  HomeFinder(Loop& loop, Peers& peers, std::string path)
      : peers_(peers), path_(std::move(path)), reader_(loop) {}

  // Call several times a second. Each call tries at most one more address, so
  // earlier ones are preferred, and one that drops packets delays no other.
  void Tick(Nanos now);
  [[nodiscard]] bool IsHomeUp() const { return peers_.IsUp(home_); }
  // Returns why home has not been reached.
  [[nodiscard]] std::string Trouble() const;

 private:
  void OnFile(const Result<std::string>& text);
  void Try(const std::string& address);
  void OnFailure(const std::string& subject, const std::string& why);

  Peers& peers_;
  std::string path_;
  std::string home_;
  Nanos now_{};
  Nanos read_at_ = -std::chrono::hours(1);  // Nanos::max() during a read
  std::deque<std::string> untried_;
  std::set<std::string> trying_;
  std::map<std::string, std::string> failures_;  // by address, or path_
  WorkerThreads reader_;
};

}  // namespace ssi

#endif  // SSI_NODE_ALLOCATION_HOME_FINDER_H_
