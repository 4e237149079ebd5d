#ifndef SSI_NODE_ADOPTING_ADOPTERS_H_
#define SSI_NODE_ADOPTING_ADOPTERS_H_

#include <sys/types.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Starts the home supervisors of adopted processes (job/adoption/adopting.h): one for a
// process, however many ask for it at once. They outlive this daemon.
//
// Owner:   who adopts.
// Threads: the loop's.
class Adopters {
 public:
  using OnStarted = std::function<void(const Status&)>;

  explicit Adopters(Loop& loop) : loop_(loop) {}

  // `then` comes when it has registered, or has said why not.
  void Start(pid_t head, OnStarted then);
  [[nodiscard]] bool IsStarting(pid_t head) const {
    return starting_.contains(head);
  }

 private:
  struct Starting {
    UniqueFd words;  // its standard error
    std::unique_ptr<ReadWatch> watch;
    std::vector<OnStarted> waiting;
  };
  Status Spawn(pid_t head);
  void OnWords(pid_t head);

  Loop& loop_;
  std::map<pid_t, Starting> starting_;
};

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_ADOPTERS_H_
