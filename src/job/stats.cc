#include "job/stats.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/util/json_util.h>

#include "base/unique_fd.h"
#include "base/utf8.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/processes.h"
#include "process/procfs/stat_fields.h"
#include "process/time/cpu_time.h"
#include "proto/message.h"
#include "proto/protobuf_versions.h"
#include "proto/states.h"
#include "supervisor/call_table.h"
#include "supervisor/shared_memory.h"

namespace ssi {

namespace {

double Milliseconds(Nanos time) {
  return std::chrono::duration<double, std::milli>(time).count();
}

void DescribeCall(int nr, std::uint64_t count, wire::CallStats& stats) {
  stats.set_number(nr);
  stats.set_count(count);
  if (const auto* row = supervisor::FindCall(nr)) {
    stats.set_name(std::string(row->name));
    stats.set_class_(std::string(supervisor::NameOf(row->call_class)));
  } else if (nr == History::kInstruction) {
    stats.set_name("instruction");
    stats.set_class_(std::string(NameOf(supervisor::CallClass::kComeHome)));
  } else if (nr == supervisor::kRemoteAccessNumber) {
    stats.set_name("touch of shared memory");
    stats.set_class_(std::string(NameOf(supervisor::CallClass::kHome)));
  }
}

void DescribeHops(const History& history, wire::ProcessStats& stats) {
  for (const auto& hop : history.moves()) {
    *stats.add_hops() = StatsOf(hop);
  }
  auto freezes = history.freezes();
  auto& freeze = *stats.mutable_freeze();
  freeze.set_count(freezes.count);
  freeze.set_last_ms(Milliseconds(freezes.last));
  freeze.set_min_ms(Milliseconds(freezes.min));
  freeze.set_median_ms(Milliseconds(freezes.median));
  freeze.set_max_ms(Milliseconds(freezes.max));
  freeze.set_total_ms(Milliseconds(freezes.total));
}

// Relies on `calls` being sorted by class.
void DescribeCalls(const AwayCallCounts& calls, wire::ProcessStats& stats) {
  wire::ClassStats* sum = nullptr;
  for (const auto& [key, counted] : calls) {
    std::string name(supervisor::NameOf(key.first));
    if (counted.count == 0) {
      continue;  // no such call was started
    }
    auto& call = *stats.add_calls();
    DescribeCall(key.second, counted.count, call);
    call.set_class_(name);
    call.set_answered_there(counted.answered_there);
    if (sum == nullptr || sum->class_() != name) {
      sum = stats.add_classes();
      sum->set_class_(name);
    }
    sum->set_count(sum->count() + counted.count);
    sum->set_answered_there(sum->answered_there() + counted.answered_there);
  }
}

void AddCpu(const std::string& node, const CpuTime& used,
            wire::ProcessStats& stats) {
  auto& to = *stats.add_cpu();
  to.set_node(node);
  to.set_user(InSeconds(used.user));
  to.set_system(InSeconds(used.system));
}

}  // namespace

wire::HopStats StatsOf(const Hop& hop) {
  wire::HopStats stats;
  stats.set_from(hop.from);
  stats.set_to(hop.to);
  stats.set_moved(hop.moved);
  stats.set_reason(hop.reason);
  stats.set_time(InSeconds(hop.at));
  stats.set_whole_ms(Milliseconds(hop.whole));
  stats.set_frozen_ms(Milliseconds(hop.frozen));
  stats.set_bytes(hop.bytes);
  return stats;
}

wire::ProcessStatus StatusAtHome(pid_t pid, const std::string& home) {
  wire::ProcessStatus status;
  status.set_pid(pid);
  status.set_command(CommandOf(pid));
  status.set_home(home);
  status.set_where(home);
  PutState(status, ProcessState::kHome);
  status.set_memory(PrivateMemoryOf(HostPid{pid}));
  if (auto stat = StatFields::Read(HostPid{pid})) {
    status.set_cpu_home(InSeconds(stat->user_time() + stat->system_time()));
  }
  return status;
}

void AddHistory(const History& history, wire::WhyResponse& why) {
  for (const auto& line : history.lines()) {
    auto& entry = *why.add_history();
    entry.set_time(InSeconds(line.at));
    entry.set_text(line.text);
  }
}

void DescribeAtHome(pid_t pid, const std::string& command,
                    const std::string& home, wire::ProcessStats& stats) {
  stats.set_pid(pid);
  stats.set_command(command);
  AddCpu(home, CpuTimeOf(HostPid{pid}).value_or(CpuTime{}), stats);
}

void DescribeMoved(const Deputy& deputy, const std::string& home,
                   wire::ProcessStats& stats) {
  DescribeMoved(deputy, home, CpuTimeOf(deputy.pid()).value_or(CpuTime{}),
                stats);
}

void DescribeMoved(const Deputy& deputy, const std::string& home,
                   const CpuTime& at_home, wire::ProcessStats& stats) {
  stats.set_pid(Raw(deputy.pid()));
  stats.set_command(deputy.command());
  AddCpu(home, at_home, stats);
  DescribeHops(deputy.history(), stats);
  for (const auto& [node, used] : deputy.CpuByNode()) {
    AddCpu(node, used, stats);
  }
  auto calls = deputy.AwayCalls();
  for (const auto& [nr, count] : deputy.HomeCalls()) {
    auto& call = *stats.add_home_calls();
    DescribeCall(nr, count, call);
    // The class can depend on the arguments, so prefer the observed class to
    // the table's.
    for (const auto& [key, counted] : calls) {
      if (key.second == nr && counted.count > counted.answered_there &&
          key.first != supervisor::CallClass::kComeHome) {
        call.set_class_(std::string(supervisor::NameOf(key.first)));
      }
    }
  }
  for (const auto& [came, count] : deputy.history().came_home()) {
    auto& call = *stats.add_came_home();
    DescribeCall(came.first, count, call);
    call.set_reason(came.second);
  }
  DescribeCalls(calls, stats);
  deputy.slow_files().Describe(*stats.mutable_slow_files());
}

std::string Joined(const std::vector<std::string>& words) {
  return ValidUtf8(fmt::format("{}", fmt::join(words, " ")));
}

Status WriteStats(const wire::JobStats& stats, int fd) {
  wire::JobStats valid;
  (void)valid.ParseFromString(proto::Serialize(stats));
  const auto options = proto::JsonOptions(/*whitespace=*/true);
  std::string text;
  auto status =
      google::protobuf::util::MessageToJsonString(valid, &text, options);
  if (!status.ok()) {
    return Fail(ErrorCode::kSystem, "stats: {}", status.ToString());
  }
  return WriteAll(fd, text.data(), text.size());
}

}  // namespace ssi
