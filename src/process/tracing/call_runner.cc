#include "process/tracing/call_runner.h"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstring>

#include "base/fiber.h"
#include "process/memory/memory.h"
#include "process/tracing/stop_storm.h"

namespace ssi {

namespace {
using namespace std::chrono_literals;

// Intervals for polling the tracee for an exit or a stop while the agent runs.
// The shorter one applies after a stop, since more may follow.
constexpr auto kPollPeriod = 1ms;
constexpr auto kStopPeriod = 20us;
}  // namespace

Status AgentRunner::Run(std::span<AgentCall> calls) {
  while (!calls.empty()) {
    auto batch = calls.first(std::min(calls.size(), kMaxBatch));
    Start(batch);
    SSI_TRY(Finish(batch));
    calls = calls.subspan(batch.size());
  }
  return {};
}

void AgentRunner::Start(std::span<const AgentCall> calls) {
  posted_ = window_.Done();
  if (posted_) {
    std::copy(calls.begin(), calls.end(), window_.calls().begin());
    window_.Post(calls.size());
  }
}

Status AgentRunner::Finish(std::span<AgentCall> calls) {
  if (!posted_) {
    return Fail(ErrorCode::kGone,
                "the agent in {} died during an earlier request",
                Raw(tracee_.pid()));
  }
  StopStorm storm;
  bool stopped = false;
  while (!window_.WaitDone(stopped ? kStopPeriod : kPollPeriod)) {
    SSI_ASSIGN(stopped, PollTracee(storm));
    while (!stopped && Fiber::CanYield() && !window_.Done()) {
      Fiber::Yield();
      SSI_ASSIGN(stopped, PollTracee(storm));
    }
  }
  std::copy_n(window_.calls().begin(), calls.size(), calls.begin());
  return {};
}

// Resumes the tracee and returns true if it had stopped.
Result<bool> AgentRunner::PollTracee(StopStorm& storm) {
  SSI_ASSIGN(auto stop, tracee_.WaitFor(0ns));
  if (!stop) {
    return false;
  }
  if (stop->Dead()) {
    return Fail(ErrorCode::kGone, "process {} died: {}", Raw(tracee_.pid()),
                stop->Describe());
  }
  if (stop->kind == Stop::Kind::kSignal && stop->value == SIGSTOP) {
    stop_pending_ = true;
  } else if (stop->kind == Stop::Kind::kSignal) {
    return Fail(ErrorCode::kSystem, "the agent in {} got signal {}",
                Raw(tracee_.pid()), stop->value);
  }
  storm.OnStop(tracee_);
  SSI_TRY(tracee_.Continue());
  return true;
}

Status AgentRunner::Put(std::size_t offset, std::span<const std::byte> data) {
  auto to = window_.data();
  if (offset > to.size() || data.size() > to.size() - offset) {
    return Fail(ErrorCode::kInvalid, "{} bytes do not fit the window",
                data.size());
  }
  std::copy(data.begin(), data.end(), to.begin() + static_cast<long>(offset));
  return {};
}

Status AgentRunner::Get(std::size_t offset, std::span<std::byte> out) {
  auto from = window_.data();
  if (offset > from.size() || out.size() > from.size() - offset) {
    return Fail(ErrorCode::kInvalid, "{} bytes beyond the window", out.size());
  }
  std::copy_n(from.begin() + static_cast<long>(offset), out.size(),
              out.begin());
  return {};
}

Status InjectingRunner::Run(std::span<AgentCall> calls) {
  for (auto& call : calls) {
    SSI_ASSIGN(call.result, injector_.Call(call.number, call.args));
  }
  return {};
}

Status InjectingRunner::Put(std::size_t offset,
                            std::span<const std::byte> data) {
  if (offset > size_ || data.size() > size_ - offset) {
    return Fail(ErrorCode::kInvalid, "{} bytes do not fit", data.size());
  }
  return WriteMemory(pid_, space_ + offset, data);
}

Status InjectingRunner::Get(std::size_t offset, std::span<std::byte> out) {
  if (offset > size_ || out.size() > size_ - offset) {
    return Fail(ErrorCode::kInvalid, "{} bytes beyond the buffer", out.size());
  }
  return ReadMemory(pid_, space_ + offset, out);
}

void CallBatch::Add(const char* what, std::uint64_t nr, const CallArgs& args,
                    int tolerated) {
  calls_.push_back({nr, args, 0});
  entries_.push_back({what, tolerated});
}

Result<RemoteAddr> CallBatch::Place(std::span<const std::byte> data) {
  constexpr std::size_t kAlign = 16;
  std::size_t size = (data.size() + kAlign - 1) / kAlign * kAlign;
  if (used_ + size > runner_.space_size()) {
    SSI_TRY(Flush());
  }
  SSI_TRY(runner_.Put(used_, data));
  RemoteAddr at = runner_.space() + used_;
  used_ += size;
  return at;
}

Status CallBatch::CheckResults() const {
  for (std::size_t i = 0; i < calls_.size(); ++i) {
    std::int64_t result = calls_[i].result;
    if (result < 0 && result > -4096 && -result != entries_[i].tolerated) {
      return FailErrno(static_cast<int>(-result), "{}", entries_[i].what);
    }
  }
  return {};
}

Status CallBatch::Flush() {
  Status status = runner_.Run(calls_);
  if (status) {
    status = CheckResults();
  }
  calls_.clear();
  entries_.clear();
  used_ = 0;
  return status;
}

}  // namespace ssi
