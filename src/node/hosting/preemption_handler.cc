#include "node/hosting/preemption_handler.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr Nanos kGuestPollInterval = 100ms;
// Repeat the request, because a guest that was still in transit missed it.
constexpr int kPollsPerLeaveRequest = 20;
// Guests can still arrive until Hosting next reads the switches (hosting.cc).
constexpr int kMinPolls = 8;

void LogJob(const wire::JobStatus& job) {
  const auto& saved = job.checkpoints();
  if (saved.folder().empty()) {
    spdlog::warn(
        "job {} ({}) has no checkpoints: it will not survive this machine's "
        "shutdown",
        job.pid(), job.command());
  } else if (!saved.failure().empty()) {
    spdlog::warn("job {} ({}) was not saved: {}", job.pid(), job.command(),
                 saved.failure());
  } else {
    spdlog::info("job {} ({}) is saved in {}/{}", job.pid(), job.command(),
                 saved.folder(), saved.newest());
  }
}

}  // namespace

PreemptionHandler::PreemptionHandler(Loop& loop, std::string node,
                                     std::vector<std::string> homes,
                                     Hooks hooks, Nanos limit)
    : node_(std::move(node)),
      homes_(std::move(homes)),
      hooks_(std::move(hooks)),
      max_polls_(static_cast<int>(limit / kGuestPollInterval)),
      timer_(loop) {}

void PreemptionHandler::Begin(Respond respond) {
  asked_.push_back(std::move(respond));
  if (asked_.size() > 1) {
    return;
  }
  spdlog::info(
      "this machine is about to be preempted: sending guests home and saving "
      "jobs");
  hooks_.take_no_more_guests();
  looks_ = 0;
  polling_guests_ = true;
  // Hold an extra count until all jobs have been asked.
  being_saved_ = 1;
  Save();
  PollGuests();
}

void PreemptionHandler::Save() {
  hooks_.jobs([this](const wire::Response& response) {
    for (const auto& job : response.jobs().jobs()) {
      if (job.home() == node_ && !job.checkpoints().folder().empty()) {
        ++being_saved_;
        // The job's status reports the outcome later.
        hooks_.save(job.pid(), [this](const auto&) { OnSaved(); });
      }
    }
    OnSaved();
  });
}

void PreemptionHandler::OnSaved() {
  --being_saved_;
  EndIfComplete();
}

// A direct task is saved by its worker, even if its home ends too.
bool PreemptionHandler::MustLeave(const wire::ProcessStatus& process) const {
  return process.guest() && (process.has_direct() ||
                             !std::ranges::contains(homes_, process.home()));
}

void PreemptionHandler::PollGuests() {
  if (looks_ % kPollsPerLeaveRequest == 0) {
    hooks_.ask_guests_to_leave("its node is about to be preempted", homes_);
  }
  ++looks_;
  hooks_.processes([this](const wire::Response& response) {
    OnProcesses(response.processes());
  });
}

void PreemptionHandler::OnProcesses(const wire::ProcessesResponse& processes) {
  guests_.clear();
  std::ranges::copy_if(
      processes.processes(), std::back_inserter(guests_),
      [this](const auto& process) { return MustLeave(process); });
  bool gone = guests_.empty() && looks_ >= kMinPolls && hooks_.knows_guests();
  if (gone || looks_ >= max_polls_) {
    polling_guests_ = false;
    EndIfComplete();
    return;
  }
  timer_.Start(kGuestPollInterval, [this] { PollGuests(); });
}

void PreemptionHandler::EndIfComplete() {
  if (being_saved_ == 0 && !polling_guests_) {
    hooks_.jobs([this](wire::Response response) {
      Answer(std::move(*response.mutable_jobs()));
    });
  }
}

void PreemptionHandler::Answer(wire::JobsResponse jobs) {
  auto& all = *jobs.mutable_jobs();
  all.erase(
      std::remove_if(all.begin(), all.end(),
                     [this](const auto& job) { return job.home() != node_; }),
      all.end());
  std::ranges::for_each(all, LogJob);
  for (const auto& guest : guests_) {
    spdlog::warn("{} {} ({}) of {} has not {}",
                 guest.has_direct() ? "task" : "process", guest.pid(),
                 guest.command(), guest.home(),
                 guest.has_direct() ? "been saved" : "gone home");
    auto& job = *jobs.add_jobs();
    job.set_job(guest.job());
    job.set_pid(guest.pid());
    job.set_command(guest.command());
    job.set_home(guest.home());
    job.set_where(node_);
    job.set_processes(1);
  }
  wire::Response response;
  *response.mutable_jobs() = std::move(jobs);
  for (const auto& respond : std::exchange(asked_, {})) {
    respond(response);
  }
}

}  // namespace ssi
