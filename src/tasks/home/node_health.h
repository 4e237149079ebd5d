// Remembers where lines have failed, so that their retries go elsewhere, and
// finds the nodes that are to blame. Pure.
#ifndef SSI_TASKS_HOME_NODE_HEALTH_H_
#define SSI_TASKS_HOME_NODE_HEALTH_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace ssi::tasks {

class NodeHealth {
 public:
  // A node is bad once this many lines have failed there and then succeeded
  // elsewhere, while none has succeeded there.
  static constexpr unsigned kBadAfter = 3;

  // Only for a line that will be retried.
  void OnFailed(std::uint64_t task, const std::string& node);
  // Returns the nodes that have turned out to be bad.
  std::vector<std::string> OnSucceeded(std::uint64_t task,
                                       const std::string& node);
  void Forget(std::uint64_t task) { failures_.erase(task); }

  [[nodiscard]] bool HasFailedOn(std::uint64_t task,
                                 const std::string& node) const;

 private:
  struct Node {
    std::uint64_t successes = 0;
    unsigned blame = 0;  // since the last of them
  };

  std::map<std::string, Node> nodes_;
  // By task and node: the successes that the node had at the failure.
  std::map<std::uint64_t, std::map<std::string, std::uint64_t>> failures_;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_NODE_HEALTH_H_
