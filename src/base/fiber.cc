#include "base/fiber.h"

#include <sys/mman.h>
#include <ucontext.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace ssi {
namespace {

using namespace std::chrono_literals;

thread_local Fiber* current_fiber = nullptr;

void SwitchContext(ucontext_t& from, const ucontext_t& to) {
#ifdef __SANITIZE_ADDRESS__
  // Its swapcontext prints a warning, into the job's standard error.
  volatile bool has_left = false;
  ::getcontext(&from);
  if (!has_left) {
    has_left = true;
    ::setcontext(&to);
  }
#else
  ::swapcontext(&from, &to);
#endif
}

}  // namespace

struct Fiber::Context {
  static constexpr std::size_t kSize = std::size_t{1} << 20;
  static constexpr std::size_t kGuard = std::size_t{128} << 10;
  static constexpr std::size_t kMaxSpare = 16;
  struct Unmap {
    void operator()(void* base) const { ::munmap(base, kSize); }
  };

  static std::vector<std::unique_ptr<Context>>& Spare() {
    thread_local std::vector<std::unique_ptr<Context>> spare;
    return spare;
  }

  // Returns null if memory is short.
  static std::unique_ptr<Context> Take() {
    if (!Spare().empty()) {
      auto context = std::move(Spare().back());
      Spare().pop_back();
      return context;
    }
    void* base = ::mmap(nullptr, kSize, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (base == MAP_FAILED) {
      return nullptr;
    }
    ::mprotect(base, kGuard, PROT_NONE);
    auto context = std::make_unique<Context>();
    context->stack.reset(base);
    return context;
  }

  void StartAt(void (*function)()) {
    ::getcontext(&own);
    own.uc_stack = {.ss_sp = stack.get(), .ss_flags = 0, .ss_size = kSize};
    own.uc_link = &caller;
    ::makecontext(&own, function, 0);
  }

  std::unique_ptr<void, Unmap> stack;
  ucontext_t own{};
  ucontext_t caller{};
};

Fiber::Fiber(Loop& loop) : timer_(loop) {}

Fiber::~Fiber() {
  Abandon();
}

void Fiber::Run(std::function<Status()> work,
                std::function<void(const Status&)> then) {
  Finish();
  auto context = state_ == State::kIdle ? Context::Take() : nullptr;
  if (!context) {
    then(work());
    return;
  }
  context_ = std::move(context);
  context_->StartAt(&Main);
  work_ = std::move(work);
  then_ = std::move(then);
  started_ = SystemClock().Monotonic();
  Enter(State::kRunning);
}

void Fiber::Main() {
  Fiber& self = *current_fiber;
  self.result_ = std::exchange(self.work_, nullptr)();
  self.state_ = State::kIdle;
}

void Fiber::Enter(State state) {
  timer_.Stop();
  state_ = state;
  entered_ = SystemClock().Monotonic();
  Fiber* const outer = std::exchange(current_fiber, this);
  SwitchContext(context_->caller, context_->own);
  current_fiber = outer;
  if (IsSuspended()) {
    return;
  }
  if (auto context = std::exchange(context_, nullptr);
      Context::Spare().size() < Context::kMaxSpare) {
    Context::Spare().push_back(std::move(context));
  }
  // What was deferred must not run inside a step that a callback starts.
  auto deferred = std::exchange(deferred_, {});
  if (const auto then = std::exchange(then_, nullptr)) {
    then(std::exchange(result_, {}));
  }
  for (auto& action : deferred) {
    After(std::move(action));
  }
}

void Fiber::After(std::function<void()> action) {
  if (IsSuspended()) {
    deferred_.push_back(std::move(action));
  } else {
    action();
  }
}

void Fiber::Resume() {
  if (IsSuspended()) {
    Enter(State::kRunning);
  }
}

void Fiber::Finish() {
  while (IsSuspended()) {
    Enter(State::kFinishing);
  }
}

void Fiber::Abandon() {
  then_ = nullptr;
  deferred_.clear();
  Finish();
}

void Fiber::Suspend(Nanos delay) {
  state_ = State::kSuspended;
  timer_.Start(delay, [this] { Resume(); });
  SwitchContext(context_->own, context_->caller);
}

bool Fiber::CanYield() {
  return current_fiber != nullptr && current_fiber->state_ == State::kRunning;
}

void Fiber::Yield() {
  const Nanos age = SystemClock().Monotonic() - current_fiber->started_;
  current_fiber->Suspend(std::clamp<Nanos>(age / 16, 300us, 5ms));
}

void Fiber::YieldIfDue() {
  if (CanYield() && SystemClock().Monotonic() - current_fiber->entered_ > 3ms) {
    current_fiber->Suspend(0ms);
  }
}

}  // namespace ssi
