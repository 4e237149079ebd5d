#include "deputy/away_usage.h"

#include <algorithm>
#include <utility>

#include "deputy/usage.h"
#include "process/time/cpu_time.h"

namespace ssi {

void AwayUsage::Begin() {
  Arrive();
  usage_ = {};
  if (!cpu_limit_) {
    WatchLimit();
  }
  WatchTimers();
}

void AwayUsage::OnReport(const wire::Usage& report) {
  if (!process_.Away()) {
    return;  // late report
  }
  reported_ = context_.clock.Monotonic();
  if (report.cpu_only()) {
    usage_.set_cpu_user_ns(report.cpu_user_ns());
    usage_.set_cpu_system_ns(report.cpu_system_ns());
    usage_.set_busy_ns(report.busy_ns());
    for (const auto& thread : report.threads()) {
      thread_usage_[HostPid{thread.thread()}] = {Nanos(thread.cpu_user_ns()),
                                                 Nanos(thread.cpu_system_ns())};
    }
  } else {
    usage_ = report;
  }
  if (cpu_limit_) {
    cpu_limit_->OnReport();
  }
  if (process_.cpu_timers && report.cpu_only()) {
    process_.cpu_timers->OnReport();
  }
}

void AwayUsage::WatchLimit() {
  CpuLimit::Hooks hooks;
  hooks.used_away = [this] {
    CpuTime used = Cpu();
    return used.user + used.system;
  };
  hooks.ask = ask_;
  cpu_limit_.emplace(context_.loop, context_.clock, process_.pid,
                     std::move(hooks));
}

Nanos AwayUsage::UsedOn(const CpuTimer& timer) const {
  CpuTime used;
  if (Raw(timer.thread) == 0) {
    used = Cpu() + CpuTimeOf(process_.pid).value_or(CpuTime{});
  } else {
    auto reported = thread_usage_.find(timer.thread);
    auto before = process_.thread_cpu.find(timer.thread);
    if (reported != thread_usage_.end()) {
      used = reported->second;
    } else if (before != process_.thread_cpu.end()) {
      used = before->second;
    }
    used = used + CpuTimeOfThread(timer.thread).value_or(CpuTime{});
  }
  return timer.user_only ? used.user : used.user + used.system;
}

void AwayUsage::WatchTimers() {
  thread_usage_.clear();
  CpuTimerWatch::Hooks hooks;
  hooks.used = [this](const CpuTimer& timer) {
    return UsedOn(timer);
  };
  hooks.rate = [this](const CpuTimer& timer) {
    return Raw(timer.thread) == 0 ? process_.stand_in->threads().size() : 1;
  };
  hooks.ask = [this] {
    (void)ask_();
  };
  process_.cpu_timers.emplace(context_.loop, context_.clock, process_.pid,
                              process_.stand_in->TakeCpuTimers(),
                              std::move(hooks));
}

// Accounting on the next node starts from zero.
void AwayUsage::Settle(const std::string& node) {
  process_.history.AddCpu(node, CpuOf(usage_));
  process_.history.CountCalls(CallsOf(std::exchange(usage_, {})));
}

void AwayUsage::EndAtHome() {
  process_.cpu_timers.reset();
  process_.history.CountCalls(CallsOf(std::exchange(usage_, {})));
}

void AwayUsage::End() {
  cpu_limit_.reset();
  process_.cpu_timers.reset();
}

CpuTime AwayUsage::Cpu() const {
  return process_.history.CpuAway() + CpuOf(usage_);
}

Nanos AwayUsage::CpuAge() const {
  return process_.Away()
             ? context_.clock.Monotonic() - std::max(arrived_, reported_)
             : Nanos(0);
}

std::map<std::string, CpuTime> AwayUsage::CpuByNode(
    const std::string& node) const {
  auto nodes = process_.history.cpu();
  if (process_.Away()) {
    nodes[node] = nodes[node] + CpuOf(usage_);
  }
  return nodes;
}

AwayCallCounts AwayUsage::Calls() const {
  auto calls = process_.history.calls();
  Add(calls, CallsOf(usage_));
  return calls;
}

}  // namespace ssi
