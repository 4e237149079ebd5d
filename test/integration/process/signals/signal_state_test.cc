// The model of a process's signal actions and mask does what the kernel does,
// in 100,000 random steps: actions with all flags, masks, signals that are sent
// to the thread or the process, wait while they are blocked, and are handled
// one within the other. The kernel's own call and structure are used: the C
// library hides two signals.
#include "process/signals/signal_state.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <random>
#include <vector>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

constexpr std::uint64_t kRestorer = 0x04000000;
constexpr std::uint64_t kSigInfo = 4;
constexpr std::uint64_t kOnStack = 0x08000000;
constexpr std::size_t kNumberOfQueues = 2;  // the thread's is emptied first

struct Handled {
  int signal = 0;
  std::uint64_t mask = 0;
  bool operator==(const Handled&) const = default;
};

// What the handlers saw, in their order. No memory is taken there.
std::array<Handled, 4096> handled;
std::size_t handled_count = 0;

std::uint64_t KernelMask() {
  std::uint64_t mask = 0;
  ::syscall(SYS_rt_sigprocmask, SIG_BLOCK, nullptr, &mask, sizeof mask);
  return mask;
}

void Handler(int signal, siginfo_t*, void*) {
  if (handled_count < handled.size()) {
    handled[handled_count++] = {signal, KernelMask()};
  }
}

// What the C library uses to return from a handler.
std::uint64_t Restorer() {
  struct sigaction action {};
  action.sa_handler = [](int) {
  };
  ::sigaction(SIGUSR1, &action, nullptr);
  KernelSigaction raw;
  ::syscall(SYS_rt_sigaction, SIGUSR1, nullptr, &raw, 8);
  return raw.restorer;
}

std::size_t At(int signal) {
  return static_cast<std::size_t>(signal - 1);
}

// Everything as it was, whatever a case did.
class Kept {
 public:
  Kept() : mask_(KernelMask()) {
    for (int signal = 1; signal <= kSignalCount; ++signal) {
      ::syscall(SYS_rt_sigaction, signal, nullptr, &actions_[At(signal)], 8);
    }
  }
  ~Kept() {
    DropWhatWaits();
    for (int signal = 1; signal <= kSignalCount; ++signal) {
      ::syscall(SYS_rt_sigaction, signal, &actions_[At(signal)], nullptr, 8);
    }
    ::syscall(SYS_rt_sigprocmask, SIG_SETMASK, &mask_, nullptr, 8);
  }
  Kept(const Kept&) = delete;
  Kept& operator=(const Kept&) = delete;
  Kept(Kept&&) = delete;
  Kept& operator=(Kept&&) = delete;
  [[nodiscard]] SignalState State() const { return SignalState(actions_); }
  [[nodiscard]] std::uint64_t mask() const { return mask_; }

 private:
  // The test's own main must not get them.
  static void DropWhatWaits() {
    const std::uint64_t all = ~std::uint64_t{0};
    const timespec now{};
    while (::syscall(SYS_rt_sigtimedwait, &all, nullptr, &now, 8) > 0) {
    }
  }

  SignalActions actions_{};
  std::uint64_t mask_;
};

constexpr std::uint64_t kStops = SignalBit(SIGSTOP) | SignalBit(SIGTSTP) |
                                 SignalBit(SIGTTIN) | SignalBit(SIGTTOU);

// The signals that wait, as kernel/signal.c keeps them: one of each standard
// signal in each queue, any number of each real-time one.
class Queues {
 public:
  void Add(int signal, std::size_t queue) {
    // Whatever becomes of the signal itself.
    if (signal == SIGCONT) {
      Flush(kStops);
    } else if ((SignalBit(signal) & kStops) != 0) {
      Flush(SignalBit(SIGCONT));
    }
    int& count = count_.at(queue).at(At(signal));
    constexpr int kFirstRealTime = 32;
    count = signal < kFirstRealTime ? 1 : count + 1;
  }
  void Flush(std::uint64_t signals) {
    for (int signal = 1; signal <= kSignalCount; ++signal) {
      if ((signals & SignalBit(signal)) != 0) {
        count_[0][At(signal)] = count_[1][At(signal)] = 0;
      }
    }
  }
  // The next one that `mask` lets through, or 0: those that faults raise come
  // first, then the lowest.
  int Take(std::uint64_t mask) {
    constexpr std::uint64_t kFaults = SignalBit(SIGSEGV) | SignalBit(SIGBUS) |
                                      SignalBit(SIGILL) | SignalBit(SIGTRAP) |
                                      SignalBit(SIGFPE) | SignalBit(SIGSYS);
    for (auto& queue : count_) {
      for (std::uint64_t which : {kFaults, ~kFaults}) {
        for (int signal = 1; signal <= kSignalCount; ++signal) {
          if (queue[At(signal)] > 0 &&
              (which & ~mask & SignalBit(signal)) != 0) {
            --queue[At(signal)];
            return signal;
          }
        }
      }
    }
    return 0;
  }
  [[nodiscard]] std::uint64_t Waiting() const {
    std::uint64_t waiting = 0;
    for (int signal = 1; signal <= kSignalCount; ++signal) {
      bool some = count_[0][At(signal)] + count_[1][At(signal)] > 0;
      waiting |= some ? SignalBit(signal) : 0;
    }
    return waiting;
  }

 private:
  std::array<std::array<int, kSignalCount>, kNumberOfQueues> count_{};
};

// The thread as the model has it, and what its handlers are to see.
struct Model {
  SignalState state;
  std::uint64_t mask = 0;
  Queues queues;
  std::vector<Handled> handled;
  bool ends = false;  // by a default action, or in a handler of Catch2's

  void Send(int signal, std::size_t queue) {
    queues.Add(signal, queue);
    Deliver(mask);
  }

  void SetAction(int signal) {
    if (state.Ignored(signal)) {
      queues.Flush(SignalBit(signal));
    }
  }

  // Before a handler's first instruction the kernel looks for further signals,
  // which are handled on top of it; when it returns, for those it kept out.
  void Deliver(std::uint64_t under) {
    for (int signal = queues.Take(under); signal != 0 && !ends;
         signal = queues.Take(under)) {
      if (state.Ignored(signal)) {
        continue;
      }
      ends = state.actions()[At(signal)].handler !=
             reinterpret_cast<std::uint64_t>(&Handler);
      std::uint64_t inside = state.EnterHandler(signal, under);
      Deliver(inside);
      handled.push_back({signal, inside});
    }
  }
};

class Steps {
 public:
  Steps(unsigned seed, std::uint64_t restorer)
      : random_(seed), restorer_(restorer) {
    model_.state = kept_.State();
    model_.mask = kept_.mask();
  }

  void Make(int count) {
    for (int i = 0; i < count; ++i) {
      handled_count = 0;
      model_.handled.clear();
      switch (random_() % 4) {
        case 0:
          SetAction();
          break;
        case 1:
          SetMask();
          break;
        default:
          Send();
          break;
      }
      Compare();
    }
  }

  // Handlers that ran in all, and the most that did after one step.
  [[nodiscard]] std::size_t handlers() const { return handlers_; }
  [[nodiscard]] std::size_t most_at_once() const { return most_at_once_; }

 private:
  void Compare() {
    std::uint64_t waiting = 0;
    ::syscall(SYS_rt_sigpending, &waiting, sizeof waiting);
    std::vector seen(
        handled.begin(),
        handled.begin() + static_cast<std::ptrdiff_t>(handled_count));
    handlers_ += seen.size();
    most_at_once_ = std::max(most_at_once_, seen.size());
    // An assertion each time would take most of the time.
    if (KernelMask() != model_.mask || waiting != model_.queues.Waiting() ||
        seen != model_.handled) {
      CHECK(KernelMask() == model_.mask);
      CHECK(waiting == model_.queues.Waiting());
      CHECK(seen.size() == model_.handled.size());
      REQUIRE(seen == model_.handled);
    }
  }

  std::uint64_t Set() {
    // Never all blocked, never SIGABRT and the faults: a failure must show.
    std::uint64_t set = random_();
    set = set << 32 | random_();
    return set & random_() & ~std::uint64_t{0x4f8};
  }

  void SetAction() {
    int signal = static_cast<int>(random_() % 66);  // 0 and 65 are none
    bool faults = signal == SIGSEGV || signal == SIGABRT || signal == SIGBUS ||
                  signal == SIGILL || signal == SIGFPE || signal == SIGTRAP;
    if (faults) {
      return;
    }
    KernelSigaction action;
    action.handler = random_() % 4 == 0
                         ? kSigIgnore
                         : reinterpret_cast<std::uint64_t>(&Handler);
    // Also flags that the kernel does not know; but no stack of its own here.
    action.flags = (random_() & random_() & ~kOnStack) | kSigInfo | kRestorer;
    action.restorer = restorer_;
    action.mask = Set();
    long result = ::syscall(SYS_rt_sigaction, signal, &action, nullptr, 8);
    REQUIRE(model_.state.SetAction(signal, action) == (result == 0));
    if (result == 0) {
      model_.SetAction(signal);
      CheckAction(signal);
    }
  }

  void CheckAction(int signal) {
    KernelSigaction kernel;
    ::syscall(SYS_rt_sigaction, signal, nullptr, &kernel, 8);
    REQUIRE(kernel == model_.state.actions()[At(signal)]);
  }

  void SetMask() {
    int how = static_cast<int>(random_() % 4);  // 3: none
    std::uint64_t set = Set();
    auto after = MaskAfter(model_.mask, how, set);
    Model next = model_;
    next.mask = after.value_or(model_.mask);
    next.Deliver(next.mask);
    if (!next.ends) {
      model_ = std::move(next);
      long result = ::syscall(SYS_rt_sigprocmask, how, &set, nullptr, 8);
      REQUIRE(after.has_value() == (result == 0));
    }
  }

  void Send() {
    int signal = static_cast<int>(random_() % kSignalCount) + 1;
    std::size_t queue = random_() % kNumberOfQueues;
    if (signal == SIGKILL || signal == SIGSTOP) {
      return;
    }
    Model next = model_;
    next.Send(signal, queue);
    if (next.ends) {
      return;
    }
    model_ = std::move(next);
    if (queue == 0) {
      ::syscall(SYS_tgkill, ::getpid(), ::gettid(), signal);
    } else {
      ::syscall(SYS_kill, ::getpid(), signal);
    }
    CheckAction(signal);
  }

  std::mt19937 random_;
  std::uint64_t restorer_;
  Kept kept_;
  Model model_;
  std::size_t handlers_ = 0;
  std::size_t most_at_once_ = 0;
};

TEST_CASE("the model of actions and mask follows the kernel") {
  Kept kept;
  std::uint64_t restorer = Restorer();
  for (unsigned seed = 1; seed <= 50; ++seed) {
    INFO("seed " << seed);
    Steps steps(seed, restorer);
    steps.Make(2000);
    CHECK(steps.handlers() > 200);
    CHECK(steps.most_at_once() > 2);
  }
}

}  // namespace
}  // namespace ssi
