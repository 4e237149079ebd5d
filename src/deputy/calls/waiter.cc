#include "deputy/calls/waiter.h"

#include <linux/futex.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <limits>
#include <mutex>
#include <thread>

#include "base/worker_threads.h"

namespace ssi {

namespace {

// uapi/linux/futex.h, futex_waitv (Linux 5.16); Debian 12 has it.
constexpr std::size_t kMaxFutexes = FUTEX_WAITV_MAX;

// Returns the deadline for polling the words that cannot be waited on.
timespec NextPollTime() {
  constexpr long kEvery = 2'000'000;
  constexpr long kSecond = 1'000'000'000;
  timespec at{};
  ::clock_gettime(CLOCK_MONOTONIC, &at);
  at.tv_nsec += kEvery;
  at.tv_sec += at.tv_nsec / kSecond;
  at.tv_nsec %= kSecond;
  return at;
}

futex_waitv WaitFor(const std::atomic<std::uint32_t>* word,
                    std::uint32_t value) {
  futex_waitv entry{};
  entry.val = value;
  entry.uaddr = reinterpret_cast<std::uint64_t>(word);
  entry.flags = FUTEX_32;
  return entry;
}

// A container's filter may answer EPERM to a call that it does not know.
bool HasFutexWaitv() {
  static const bool kHas =
      ::syscall(SYS_futex_waitv, nullptr, 0, 0, nullptr, 0) < 0 &&
      errno == EINVAL;
  return kHas;
}

constexpr std::size_t kMaxLatestWords = 16;

}  // namespace

// One thread and its words. It reads them only under the mutex, so a word can
// be unmapped as soon as it is removed. Without a thread, the event loop polls.
class Waiter::Group {
 public:
  using Words = std::vector<std::pair<Word*, std::uint32_t>>;

  Group(Loop& loop, int event) : event_(event), timer_(loop) {
    if (auto thread = StartThreadWithSignalsBlocked([this] { Run(); })) {
      thread_ = *std::move(thread);
      ::pthread_setname_np(thread_.native_handle(), "ssi-waiter");
    }
  }
  ~Group() {
    stopping_ = true;
    if (thread_.joinable()) {
      Wake();
      thread_.join();
    }
  }
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;

  std::size_t size() {
    const std::scoped_lock lock(mutex_);
    return words_.size();
  }
  void Add(const Words& words) {
    {
      const std::scoped_lock lock(mutex_);
      words_.insert(words_.end(), words.begin(), words.end());
    }
    thread_.joinable() ? Wake() : PollOnLoop();
  }
  void Remove(Word* word) {
    {
      const std::scoped_lock lock(mutex_);
      std::erase_if(words_,
                    [word](const auto& one) { return one.first == word; });
      std::erase(changed_, word);
    }
    if (sleeps_on_.load() == word) {
      Wake();
    }
  }
  Words TakeUnchanged() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(words_, {});
  }
  std::vector<Word*> TakeChanged() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(changed_, {});
  }

 private:
  // Reports the words that have changed, and returns the others.
  Words Scan() {
    std::unique_lock lock(mutex_);
    const auto count = std::erase_if(words_, [this](const auto& one) {
      const bool has_changed = one.first->load() != one.second;
      if (has_changed) {
        changed_.push_back(one.first);
      }
      return has_changed;
    });
    Words rest = words_;
    lock.unlock();
    if (count != 0) {
      ::eventfd_write(event_, 1);
    }
    return rest;
  }

  void PollOnLoop() {
    if (!Scan().empty()) {
      timer_.Start(std::chrono::milliseconds(2), [this] { PollOnLoop(); });
    }
  }

  void Run() {
    for (std::uint32_t poke = poke_; !stopping_; poke = poke_) {
      HasFutexWaitv() ? SleepOnAll(Scan(), poke) : SleepOnLast(Scan(), poke);
    }
  }

  void SleepOnAll(const Words& words, std::uint32_t poke) {
    std::vector<futex_waitv> all = {WaitFor(&poke_, poke)};
    all[0].flags |= FUTEX_PRIVATE_FLAG;
    for (const auto& [word, value] : words) {
      all.push_back(WaitFor(word, value));
    }
    ::syscall(SYS_futex_waitv, all.data(), all.size(), 0, nullptr, 0);
  }

  // Before Linux 5.16. The timeout covers the other words, and a Wake just
  // before the sleep begins.
  void SleepOnLast(const Words& words, std::uint32_t poke) {
    if (words.empty()) {
      ::syscall(SYS_futex, &poke_, FUTEX_WAIT_PRIVATE, poke, nullptr, nullptr,
                0);
      return;
    }
    const auto [word, value] = words.back();
    sleeps_on_.store(word);
    if (poke_.load() == poke) {
      const timespec until = NextPollTime();
      ::syscall(SYS_futex, word, FUTEX_WAIT_BITSET, value, &until, nullptr,
                FUTEX_BITSET_MATCH_ANY);
    }
    sleeps_on_.store(nullptr);
  }

  void Wake() {
    ++poke_;
    WakeAll(&poke_, FUTEX_WAKE_PRIVATE);
    if (const Word* word = sleeps_on_.load()) {
      WakeAll(word, FUTEX_WAKE);
    }
  }

  static void WakeAll(const Word* word, int operation) {
    ::syscall(SYS_futex, word, operation, std::numeric_limits<int>::max(),
              nullptr, nullptr, 0);
  }

  int event_;
  std::mutex mutex_;
  Words words_;                 // guarded by mutex_
  std::vector<Word*> changed_;  // guarded by mutex_
  std::atomic<bool> stopping_{false};
  Word poke_{0};                                 // futex: bumped by the loop
  std::atomic<const Word*> sleeps_on_{nullptr};  // in SleepOnLast
  Timer timer_;
  std::thread thread_;
};

Result<std::unique_ptr<Waiter>> Waiter::Make(Loop& loop) {
  UniqueFd event(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!event.valid()) {
    return FailErrno(errno, "eventfd");
  }
  return std::unique_ptr<Waiter>(new Waiter(loop, std::move(event)));
}

Waiter::Waiter(Loop& loop, UniqueFd event)
    : loop_(loop),
      event_(std::move(event)),
      watch_(loop, event_.get(), [this] { Dispatch(); }) {
  groups_.push_back(std::make_unique<Group>(loop_, event_.get()));
}

Waiter::~Waiter() = default;

void Waiter::Watch(Word& word, std::uint32_t value, const OnAlarm& on_alarm) {
  Watched& watched = watched_[&word];
  watched.callbacks.insert(&on_alarm);
  if (watched.group != nullptr) {
    return;  // an older value just raises the alarm at once
  }
  Group& latest = *groups_.front();
  if (latest.size() >= kMaxLatestWords) {
    Group& group = GroupForLongWaits();
    const Group::Words words = latest.TakeUnchanged();
    for (const auto& one : words) {
      watched_.at(one.first).group = &group;
    }
    group.Add(words);
  }
  watched.group = &latest;
  latest.Add({{&word, value}});
}

Waiter::Group& Waiter::GroupForLongWaits() {
  for (std::size_t i = 1; i < groups_.size(); ++i) {
    if (!HasFutexWaitv() ||
        groups_[i]->size() + kMaxLatestWords < kMaxFutexes) {
      return *groups_[i];
    }
  }
  return *groups_.emplace_back(std::make_unique<Group>(loop_, event_.get()));
}

void Waiter::Forget(Word& word, const OnAlarm& on_alarm) {
  due_.erase(&on_alarm);
  const auto found = watched_.find(&word);
  if (found != watched_.end() &&
      found->second.callbacks.erase(&on_alarm) != 0 &&
      found->second.callbacks.empty()) {
    found->second.group->Remove(&word);
    watched_.erase(found);
  }
}

void Waiter::Dispatch() {
  eventfd_t count = 0;
  ::eventfd_read(event_.get(), &count);
  for (const auto& group : groups_) {
    for (Word* word : group->TakeChanged()) {
      due_.merge(watched_.extract(word).mapped().callbacks);
    }
  }
  while (!due_.empty()) {
    const OnAlarm on_alarm = *due_.extract(due_.begin()).value();
    on_alarm();
  }
}

}  // namespace ssi
