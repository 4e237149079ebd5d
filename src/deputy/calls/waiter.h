// Helper threads that sleep in futex_waitv(2) on the agents' alarm words
// (agent_window.h) while their syscalls block, and tell the event loop which
// words have changed. Executor registers the words.
#ifndef SSI_DEPUTY_CALLS_WAITER_H_
#define SSI_DEPUTY_CALLS_WAITER_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// A thread passes all its words to the kernel again whenever it gets a new one.
// So one thread has only the latest few, and others take over the long waits.
//
// Owner:      HomeSupervisor; one instance.
// Threads:    constructed and called on the event loop thread.
// Invariants: a word stays mapped, and a callback alive, until Forget().
class Waiter {
 public:
  using Word = std::atomic<std::uint32_t>;
  using OnAlarm = std::function<void()>;

  static Result<std::unique_ptr<Waiter>> Make(Loop& loop);
  ~Waiter();
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;

  // Calls `on_alarm` once, from the event loop, when `word` differs from
  // `value`, or spuriously. Several callbacks can share a word.
  void Watch(Word& word, std::uint32_t value, const OnAlarm& on_alarm);
  void Forget(Word& word, const OnAlarm& on_alarm);

 private:
  class Group;
  struct Watched {
    Group* group = nullptr;
    std::set<const OnAlarm*> callbacks;
  };

  Waiter(Loop& loop, UniqueFd event);
  Group& GroupForLongWaits();
  void Dispatch();

  Loop& loop_;
  UniqueFd event_;
  ReadWatch watch_;
  std::vector<std::unique_ptr<Group>> groups_;  // the first has the latest
  std::map<Word*, Watched> watched_;
  std::set<const OnAlarm*> due_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_WAITER_H_
