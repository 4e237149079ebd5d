#include "deputy/usage.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

#include "process/time/cpu_time.h"

namespace ssi {

AwayCallCounts CallsOf(const wire::Usage& usage) {
  using supervisor::CallClass;
  // Bound on the rows of the syscall table times the number of classes.
  constexpr std::size_t kMaxCallKinds = 4000;
  AwayCallCounts calls;
  for (const auto& call : usage.calls()) {
    if (call.class_() > static_cast<std::uint32_t>(CallClass::kAdapted) ||
        calls.size() >= kMaxCallKinds) {
      continue;
    }
    calls[{static_cast<CallClass>(call.class_()), call.number()}] = {
        call.count(), std::min(call.answered_here(), call.count())};
  }
  return calls;
}

// ---- at home ----------------------------------------------------------------

namespace {
using namespace std::chrono_literals;
constexpr Nanos kShortest = 20ms;
constexpr Nanos kLongest = 1s;
constexpr int kPart = 100;
}  // namespace

Nanos SampleInterval(const CpuTime& used) {
  return std::clamp((used.user + used.system) / kPart, kShortest, kLongest);
}

HomeUsage::HomeUsage(Loop& loop, HostPid pid, std::function<void()> ended)
    : pid_(pid), ended_(std::move(ended)), look_(loop) {
  if (auto process = PidFdOpen(Raw(pid))) {
    process_ = *std::move(process);
    end_ = std::make_unique<ReadWatch>(loop, process_.get(),
                                       [this] { OnEnded(); });
  }
  Look();
}

// Returns nullopt once the process is reaped, since its pid may be reused.
std::optional<CpuTime> HomeUsage::Read() const {
  auto used = CpuTimeOf(pid_);
  bool there =
      process_.valid() &&
      ::syscall(SYS_pidfd_send_signal, process_.get(), 0, nullptr, 0) == 0;
  return used && there ? std::optional(*used) : std::nullopt;
}

CpuTime HomeUsage::Used() {
  used_ = Read().value_or(used_);
  return used_;
}

void HomeUsage::Look() {
  look_.Start(SampleInterval(Used()), [this] { Look(); });
}

void HomeUsage::OnEnded() {
  (void)Used();
  look_.Stop();
  end_.reset();
  auto ended = std::move(ended_);
  ended();  // may destroy this
}

}  // namespace ssi
