#include "node/hosting/task_hosts.h"

#include <unistd.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/cpus.h"
#include "base/gpus.h"
#include "node/membership/reachable_address.h"
#include "process/procfs/stat_fields.h"

namespace ssi {

TaskHosts::TaskHosts(Loop& loop, const Clock& clock,
                     const DaemonOptions& options, const std::string& address)
    : options_(options),
      local_address_(
          Reachable(address, address.starts_with('[') ? "[::1]" : "127.0.0.1")),
      processes_(loop, "task-host", std::bind_front(&TaskHosts::OnExited, this),
                 std::bind_front(&TaskHosts::OnMessage, this)),
      admission_(clock, options.cpus.empty() ? AllowedCpus() : options.cpus,
                 CountGpus(), AdmissionHooks()) {}

TaskAdmission::Hooks TaskHosts::AdmissionHooks() {
  TaskAdmission::Hooks hooks;
  hooks.start = std::bind_front(&TaskHosts::Start, this);
  hooks.grant = [this](const std::string& session,
                       const wire::SlotGrant& grant) {
    wire::GuestMessage message;
    *message.mutable_grant() = grant;
    grants_ += grant.more().empty() ? 0U : 1U;
    processes_.Send(session, message);
  };
  hooks.end = [this](const std::string& session) {
    processes_.End(session);
    hosts_.erase(session);
  };
  return hooks;
}

Result<wire::SessionOpened> TaskHosts::Start(
    const wire::TaskHostRequest& request) {
  wire::GuestSetup setup;
  setup.set_node(options_.name);
  setup.set_batch_job(options_.allocation.job);
  setup.set_allocation_seconds(InSeconds(allocation_length_));
  setup.set_job(request.host());
  setup.set_home(request.home());
  setup.set_grace_seconds(InSeconds(options_.grace));
  setup.set_memory_limit(options_.memory);
  setup.set_equal_shares(options_.owner == OwnerRule::kShare);
  setup.mutable_cpus()->Add(options_.cpus.begin(), options_.cpus.end());
  SSI_ASSIGN(auto opened, processes_.Open(setup));
  hosts_[opened.session()] = {
      request.host(), request.home(),
      InNanos(std::clamp(request.notice_seconds(), 0.0, 1e6))};
  opened.set_job(request.host());
  opened.set_address(local_address_);  // a relaying daemon replaces it
  return opened;
}

void TaskHosts::Connect(proto::Greeted greeted) {
  admission_.OnConnected(hosts_.at(TextOf(greeted.preamble.session)).id);
  processes_.Connect(std::move(greeted));
}

void TaskHosts::Complete(const Host& host, wire::ProcessStatus& task) const {
  task.set_home(host.home);
  task.set_where(options_.name);
  task.set_guest(true);
  task.mutable_direct();
}

void TaskHosts::OnMessage(const std::string& session,
                          const wire::GuestMessage& message) {
  Host& host = hosts_.at(session);
  if (message.has_use()) {
    admission_.OnUse(host.id, message.use());
  } else if (message.has_save_seconds()) {
    host.time_to_save = InNanos(message.save_seconds());
  } else if (message.has_processes()) {
    host.owes_list = false;
    host.tasks = message.processes();
    for (auto& task : *host.tasks.mutable_processes()) {
      Complete(host, task);
    }
  }
}

void TaskHosts::OnExited(const std::string& session) {
  const std::string id = hosts_.at(session).id;
  hosts_.erase(session);
  admission_.OnExited(id);
}

void TaskHosts::AskToLeave(const wire::GuestsLeave& leave,
                           const HomeFilter& from) {
  wire::GuestMessage message;
  *message.mutable_leave() = leave;
  for (auto& [session, host] : hosts_) {
    if (from(host.home)) {
      host.owes_list = true;
      processes_.Send(session, message);
    }
  }
}

bool TaskHosts::IsVacated() const {
  return std::ranges::none_of(hosts_, [this](const auto& entry) {
    return entry.second.owes_list || admission_.MayRunTasks(entry.second.id);
  });
}

void TaskHosts::List(wire::ProcessesResponse& list) const {
  for (const auto& [session, host] : hosts_) {
    list.mutable_processes()->MergeFrom(host.tasks.processes());
  }
}

Nanos TaskHosts::LongestNotice() const {
  Nanos longest{};
  for (const auto& [session, host] : hosts_) {
    longest = std::max(longest, host.notice);
  }
  return longest;
}

Nanos TaskHosts::TimeToSave() const {
  Nanos sum{};
  for (const auto& [session, host] : hosts_) {
    sum += host.time_to_save;
  }
  return sum;
}

std::uint64_t TaskHosts::memory() const {
  std::uint64_t sum = 0;
  for (const auto& [session, host] : hosts_) {
    for (const auto& task : host.tasks.processes()) {
      sum += task.memory();
    }
  }
  return sum;
}

std::optional<wire::ProcessStatus> TaskHosts::TaskOf(pid_t pid) const {
  if (hosts_.empty() || pid <= 1) {
    return std::nullopt;
  }
  std::set<pid_t> lineage;
  pid_t ancestor = pid;
  while (ancestor > 1 && lineage.insert(ancestor).second) {
    ancestor = ParentOf(HostPid{ancestor});
  }
  for (const auto& [session, host] : hosts_) {
    if (!lineage.contains(processes_.PidOf(session))) {
      continue;
    }
    // An orphan is the host's child, but usually still in its task's group.
    lineage.insert({::getpgid(pid), ::getsid(pid)});
    for (const auto& task : host.tasks.processes()) {
      if (lineage.contains(static_cast<pid_t>(task.host_pid()))) {
        return task;
      }
    }
    wire::ProcessStatus unreported;
    Complete(host, unreported);
    return unreported;
  }
  return std::nullopt;
}

}  // namespace ssi
