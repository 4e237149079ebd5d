// A helper thread that sleeps in futex_waitv(2) on the agents' alarm words
// (agent_window.h) while their syscalls block, and wakes the event loop through
// an eventfd when a word changes. Executor registers the words.
#ifndef SSI_HOME_CALLS_WAITER_H_
#define SSI_HOME_CALLS_WAITER_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "base/loop.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Owner:      HomeSupervisor; one instance.
// Threads:    constructed and called on the event loop thread. The helper
//             thread only sleeps on futexes and writes to the eventfd.
// Invariants: a word stays mapped until its last user has called Leave().
class Waiter {
 public:
  // `on_alarm` runs on the event loop after a watched word has changed.
  // Spurious calls are possible.
  static Result<std::unique_ptr<Waiter>> Make(Loop& loop,
                                              std::function<void()> on_alarm);
  ~Waiter();
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;
  Waiter(Waiter&&) = delete;
  Waiter& operator=(Waiter&&) = delete;

  // The threads of a process share a word. Each must call Join() before
  // Watch().
  void Join(std::atomic<std::uint32_t>& word);
  void Leave(std::atomic<std::uint32_t>& word);
  // Watches `word` until it differs from `value` (one-shot).
  void Watch(std::atomic<std::uint32_t>& word, std::uint32_t value);

 private:
  struct Entry {
    std::atomic<std::uint32_t>* word;
    std::uint32_t value;
  };

  Waiter(Loop& loop, UniqueFd event, std::function<void()> on_alarm);
  void Run();
  // For kernels without futex_waitv(2), which came with Linux 5.16.
  void SleepOnOneWord(const std::optional<Entry>& newest, std::uint32_t poke);
  // Makes the thread reread the list. Returns the new value of poke_.
  std::uint32_t Wake();
  // Like Wake(), but waits until the thread no longer uses the old list.
  void Poke();

  UniqueFd event_;
  std::function<void()> on_alarm_;
  ReadWatch watch_;

  std::map<std::atomic<std::uint32_t>*, int> users_;

  std::mutex mutex_;
  std::vector<Entry> entries_;  // guarded by mutex_
  bool stopping_ = false;       // guarded by mutex_

  std::atomic<std::uint32_t> poke_{0};  // futex: bumped by the loop
  std::atomic<std::uint32_t> seen_{0};  // futex: the poke_ it has acted on
  std::atomic<const void*> sleeps_on_{nullptr};  // in SleepOnOneWord
  std::thread thread_;
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_WAITER_H_
