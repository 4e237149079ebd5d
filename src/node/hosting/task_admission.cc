#include "node/hosting/task_admission.h"

#include <algorithm>
#include <utility>

#include "base/files.h"

namespace ssi {

namespace {

wire::Response TaskHostOpened(const wire::SessionOpened& session) {
  wire::Response response = TaskHostVerdict(wire::TaskHostResponse::OPENED);
  *response.mutable_task_host()->mutable_session() = session;
  return response;
}

}  // namespace

wire::Response TaskHostVerdict(wire::TaskHostResponse::Verdict verdict,
                               const std::string& reason) {
  wire::Response response;
  response.mutable_task_host()->set_verdict(verdict);
  response.mutable_task_host()->set_reason(reason);
  return response;
}

void TaskAdmission::SetLimits(TaskLimits limits) {
  limits_ = std::move(limits);
  const bool is_closed = !limits_.closed.empty();
  ledger_.SetCapacity(is_closed ? balancer::Resources() : limits_.capacity);
  const Nanos now = clock_.Boot();
  std::vector<std::string> expired;
  for (auto& [host, entry] : entries_) {
    if (entry.state == State::kWaiting && now >= entry.deadline) {
      StopWaiting(entry, NoRoom(entry.request));
    }
    if (entry.has_process()) {
      UpdateDemand(entry);
    }
    if ((!WhyClosedTo(entry.request).empty() && !entry.has_process()) ||
        (entry.state != State::kConnected && now >= entry.deadline)) {
      expired.push_back(host);
    }
  }
  for (const std::string& host : expired) {
    Drop(host);
  }
  Distribute();
}

std::string TaskAdmission::WhyRefused(
    const wire::TaskHostRequest& request) const {
  constexpr std::size_t kLongestName = 256;
  const balancer::Resources& largest = limits_.largest_task;
  if (!limits_.refused.empty()) {
    return limits_.refused;
  }
  if (request.host().empty() || request.host().size() > kLongestName ||
      request.home().size() > kLongestName) {
    return "the request is malformed";
  }
  if (request.cpus() > largest.cpus) {
    return fmt::format("a task needs {} CPUs, and it has {}", request.cpus(),
                       largest.cpus);
  }
  if (request.gpus() > largest.gpus) {
    return fmt::format("a task needs {} GPU{}, and it has {}", request.gpus(),
                       request.gpus() == 1 ? "" : "s", largest.gpus);
  }
  if (request.memory() > largest.memory) {
    return fmt::format("a task needs {} of memory, and it offers {}",
                       FormatSize(request.memory()),
                       FormatSize(largest.memory));
  }
  return "";
}

std::string TaskAdmission::WhyClosedTo(
    const wire::TaskHostRequest& request) const {
  return limits_.closed.empty() && limits_.closed_to
             ? limits_.closed_to(request.home())
             : limits_.closed;
}

wire::Response TaskAdmission::NoRoom(
    const wire::TaskHostRequest& request) const {
  const std::string closed = WhyClosedTo(request);
  return closed.empty()
             ? TaskHostVerdict(wire::TaskHostResponse::BUSY,
                               "it has no room for another task")
             : TaskHostVerdict(wire::TaskHostResponse::CLOSED, closed);
}

void TaskAdmission::UpdateDemand(const Entry& entry) {
  ledger_.Want(entry.request.host(),
               WhyClosedTo(entry.request).empty() ? entry.request.wanted() : 0);
}

void TaskAdmission::OnRequest(const wire::TaskHostRequest& request,
                              const Respond& respond) {
  constexpr std::size_t kLongestQueue = 10'000;
  const auto found = entries_.find(request.host());
  Entry* entry = found == entries_.end() ? nullptr : &found->second;
  if (request.mode() == wire::TaskHostRequest::CANCEL) {
    if (entry != nullptr && entry->state != State::kConnected) {
      Drop(request.host());
      Distribute();
    }
    respond(TaskHostVerdict(wire::TaskHostResponse::NONE));
  } else if (entry != nullptr && entry->has_process()) {
    entry->deadline = clock_.Boot() + kConnectLimit;
    respond(TaskHostOpened(entry->session));
  } else if (request.mode() == wire::TaskHostRequest::FIND) {
    respond(TaskHostVerdict(wire::TaskHostResponse::NONE));
  } else if (const std::string why = WhyRefused(request); !why.empty()) {
    respond(TaskHostVerdict(wire::TaskHostResponse::REFUSED, why));
  } else if (!WhyClosedTo(request).empty() ||
             (entry == nullptr && entries_.size() >= kLongestQueue)) {
    respond(NoRoom(request));
  } else {
    Enqueue(request, respond);
  }
}

void TaskAdmission::Enqueue(const wire::TaskHostRequest& request,
                            const Respond& respond) {
  const std::string& host = request.host();
  if (!entries_.contains(host)) {
    ledger_.Add(host, {std::max(1U, request.cpus()), request.memory(), 1,
                       request.gpus()});
  }
  Entry& entry = entries_[host];
  StopWaiting(entry, NoRoom(entry.request));
  entry.state = State::kWaiting;
  entry.deadline = clock_.Boot() + kWaitLimit;
  entry.request = request;
  entry.request.set_wanted(std::max(1U, request.wanted()));
  UpdateDemand(entry);
  entry.respond = respond;
  if (request.mode() == wire::TaskHostRequest::TRY) {
    // Drop a failed attempt before any host hears of a lower quota.
    ledger_.Distribute(clock_.Boot());
    if (ledger_.HeldBy(host) == 0) {
      Drop(host);
    }
  }
  Distribute();
}

void TaskAdmission::StopWaiting(Entry& entry, const wire::Response& response) {
  if (entry.state == State::kWaiting) {
    entry.state = State::kAwaitingRepeat;
    entry.deadline = clock_.Boot() + kRepeatLimit;
    std::exchange(entry.respond, {})(response);
  }
}

void TaskAdmission::StartIfGranted(Entry& entry) {
  if (entry.state != State::kWaiting || entry.grant.more().empty()) {
    return;
  }
  const auto session = hooks_.start(entry.request);
  if (!session) {
    entry.respond(TaskHostVerdict(
        wire::TaskHostResponse::CLOSED,
        "it cannot start a task host: " + session.error().message));
    entry.state = State::kAwaitingRepeat;
    entry.deadline = clock_.Boot();
    return;
  }
  entry.state = State::kStarted;
  entry.deadline = clock_.Boot() + kConnectLimit;
  entry.session = *session;
  ledger_.StartTurn(entry.request.host(), entry.deadline);
  hooks_.grant(session->session(), std::exchange(entry.grant, {}));
  std::exchange(entry.respond, {})(TaskHostOpened(*session));
}

void TaskAdmission::Drop(const std::string& host) {
  Entry& entry = entries_.at(host);
  StopWaiting(entry, NoRoom(entry.request));
  if (entry.has_process()) {
    hooks_.end(entry.session.session());
  }
  ledger_.Remove(host);
  entries_.erase(host);
}

void TaskAdmission::Distribute() {
  ledger_.Distribute(clock_.Boot());
  for (const auto& grant : ledger_.TakeGrants()) {
    Entry& entry = entries_.at(grant.batch);
    entry.grant.set_quota(grant.quota);
    for (const auto& slot : grant.more) {
      wire::Slot& added = *entry.grant.add_more();
      added.mutable_cpus()->Add(slot.cpus.begin(), slot.cpus.end());
      added.mutable_gpus()->Add(slot.gpus.begin(), slot.gpus.end());
    }
    if (entry.has_process()) {
      hooks_.grant(entry.session.session(), std::exchange(entry.grant, {}));
    }
  }
  for (auto& [host, entry] : entries_) {
    StartIfGranted(entry);
  }
}

void TaskAdmission::OnConnected(const std::string& host) {
  if (std::exchange(entries_.at(host).state, State::kConnected) ==
      State::kStarted) {
    ledger_.StartTurn(host, clock_.Boot());
  }
}

void TaskAdmission::OnUse(const std::string& host, const wire::SlotUse& use) {
  Entry& entry = entries_.at(host);
  entry.request.set_wanted(use.wanted());
  UpdateDemand(entry);
  for (const wire::Slot& slot : use.returned()) {
    if (!slot.cpus().empty()) {
      ledger_.Return(host, slot.cpus(0));
    }
  }
  Distribute();
}

void TaskAdmission::OnExited(const std::string& host) {
  ledger_.Remove(host);
  entries_.erase(host);
  Distribute();
}

bool TaskAdmission::MayRunTasks(const std::string& host) const {
  return entries_.at(host).state == State::kConnected &&
         ledger_.HeldBy(host) > 0;
}

}  // namespace ssi
