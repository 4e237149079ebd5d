// The job and its checkpoints.
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include <spdlog/spdlog.h>

#include "base/files.h"
#include "checkpoint/find_criu.h"
#include "job/job.h"
#include "job/stats.h"

namespace ssi {

checkpoint::Manifest Job::Describe() const {
  checkpoint::Manifest about;
  std::error_code failed;
  *about.mutable_settings() = options_.saving;
  about.set_job(id_);
  about.set_node(places_->node);
  about.set_working_folder(std::filesystem::current_path(failed));
  for (const auto& word : options_.command) {
    about.add_command(word);
  }
  if (const char* temporary = std::getenv("TMPDIR")) {
    about.set_temporary_folder(temporary);
  }
  return about;
}

std::int64_t Job::JobStartedAt() const {
  const std::int64_t known = options_.checkpoints.job_started_at;
  return known != 0 ? known : started_real_.count();
}

Status Job::BeginInSpace() {
  SSI_ASSIGN(auto criu, checkpoint::FindCriu());
  Halt::Hooks hooks;
  hooks.deputies = [this] {
    std::vector<Deputy*> all;
    for (auto& [pid, deputy] : deputies_) {
      all.push_back(deputy.get());
    }
    return all;
  };
  hooks.settle_streams = [this](OnSettled settled) {
    SettleStreams(std::move(settled));
  };
  hooks.going_on = [this] {
    TellFront(FrontMessage::Kind::kGoingOn, 0);
    OnChildSignal();  // of what happened meanwhile
  };
  halt_ = std::make_unique<Halt>(loop_, clock_, places_->node, HostPid{main_},
                                 std::move(hooks));
  const checkpoint::Manifest about = Describe();
  JobDeparture::Plan plan;
  plan.criu = criu.path;
  plan.about = about;
  plan.terms.set_job(id_);
  plan.terms.set_home(options_.away_from.empty() ? places_->node
                                                 : options_.away_from);
  plan.terms.mutable_near()->Add(options_.near.begin(), options_.near.end());
  plan.terms.set_memory(options_.memory);
  plan.terms.set_bound(options_.bound);
  plan.terms.set_checkpoints(options_.checkpoints.folder);
  plan.terms.set_verbose(options_.verbose);
  plan.terms.set_debug(options_.debug);
  plan.terms.set_home_clock(options_.home_clock);
  plan.job_started_at = JobStartedAt();
  departure_ = std::make_unique<JobDeparture>(
      loop_, clock_, std::move(plan), HostPid{main_}, *halt_,
      [this](const wire::JobMoved& moved) {
        SendText(FrontMessage::Kind::kMoved, moved.SerializeAsString());
      });
  return options_.checkpoints.folder.empty()
             ? Status()
             : BeginCheckpoints(criu.path, about);
}

Status Job::BeginCheckpoints(const std::string& criu,
                             const checkpoint::Manifest& about) {
  const CheckpointOptions& wanted = options_.checkpoints;
  const checkpoint::Settings& settings = options_.saving;
  JobCheckpoints::Plan plan;
  plan.folder = wanted.folder;
  plan.criu = criu;
  plan.root = HostPid{main_};
  plan.about = about;
  plan.files.folders = {settings.save().begin(), settings.save().end()};
  plan.files.folders.push_back(about.working_folder());
  if (!about.temporary_folder().empty()) {
    plan.files.folders.push_back(about.temporary_folder());
  }
  plan.files.left_out = wanted.folder;
  plan.files.job_started_at = JobStartedAt();
  plan.files.limit = settings.save_limit();
  SSI_ASSIGN(checkpoints_, JobCheckpoints::Begin(
                               loop_, clock_, std::move(plan), *halt_, [this] {
                                 TellFront(FrontMessage::Kind::kSaved, 0);
                                 CopyToOthers();
                               }));
  return {};
}

// The newest one; those that are made meanwhile are left out.
void Job::CopyToOthers() {
  const unsigned last = checkpoints_ ? checkpoints_->Last() : 0;
  if (options_.saving.replicas() == 0 || !link_ || replicas_.number == last) {
    return;
  }
  if (std::exchange(replicas_.under_way, true)) {
    return;
  }
  wire::Request request;
  auto& copy = *request.mutable_copy();
  copy.set_folder(checkpoints_->folder());
  copy.set_number(last);
  copy.set_nodes(options_.saving.replicas());
  copy.set_keep(options_.saving.keep());
  link_->Ask(std::move(request), [this, last](Result<wire::Response> response) {
    replicas_.under_way = false;
    replicas_.number = last;
    replicas_.nodes.clear();
    std::string failure =
        response ? response->error() : response.error().message;
    if (response) {
      const auto& done = response->copy();
      replicas_.nodes = {done.nodes().begin(), done.nodes().end()};
      failure = failure.empty() ? done.failure() : failure;
    }
    if (!failure.empty() && failure != replicas_.failure) {
      spdlog::warn("checkpoint {} is not on as many other nodes as wanted: {}",
                   last, failure);
    }
    replicas_.failure = std::move(failure);
    CopyToOthers();
  });
}

// A job that was ended may be wanted again: its machine may go down.
void Job::OnSavedJobEnded(bool well) {
  if (well && link_ && options_.saving.replicas() > 0) {
    wire::Request request;
    request.mutable_copy()->set_folder(options_.checkpoints.folder);
    link_->Ask(std::move(request), [](const auto& /*response*/) {});
  }
  checkpoints_.reset();
  departure_.reset();
  on_settled_ = nullptr;
}

void Job::SettleStreams(OnSettled on_settled) {
  on_settled_ = std::move(on_settled);
  TellFront(FrontMessage::Kind::kSettle, ++settle_number_);
}

void Job::OnStreamsSettled(std::int32_t number, std::string_view text,
                           const std::vector<UniqueFd>& fds) {
  if (number != settle_number_ || !on_settled_) {
    return;  // too late
  }
  auto on_settled = std::exchange(on_settled_, nullptr);
  auto streams = checkpoint::ParseSettledStreams(text);
  auto unread =
      fds.empty()
          ? Fail(ErrorCode::kSystem, "no unread input")
          : ReadFile(fmt::format("/proc/self/fd/{}", fds.front().get()));
  if (!streams || !unread) {
    on_settled(Fail(ErrorCode::kSystem,
                    "what the job has not read of its input cannot be kept"));
  } else {
    on_settled(
        checkpoint::StillStreams{*std::move(streams), *std::move(unread)});
  }
}

bool Job::GoBack(const std::string& reason) {
  const unsigned last = checkpoints_ ? checkpoints_->Last() : 0;
  if (!options_.saving.goes_back() || last == 0 || main_status_) {
    return false;
  }
  // None of it makes anything of the loss: the relay kills all, also this
  // process.
  ending_ = true;
  SendText(
      FrontMessage::Kind::kGoBack,
      fmt::format("{}; the job goes back to its checkpoint {}", reason, last));
  return true;
}

void Job::OnCheckpointRequest(const wire::Request& request) {
  if (!checkpoints_) {
    wire::Response response;
    response.set_error(
        "the job was started without --checkpoint: it cannot be saved");
    response.set_code(EOPNOTSUPP);
    Respond(request, std::move(response));
    return;
  }
  checkpoints_->Take(
      [this, request](const Result<JobCheckpoints::Taken>& taken) {
        wire::Response response;
        if (taken) {
          auto& made = *response.mutable_checkpoint();
          made.set_folder(checkpoints_->folder());
          made.set_number(taken->number);
          made.set_stood_still(InSeconds(taken->stood_still));
        } else {
          response.set_error("no checkpoint: " + taken.error().message);
          response.set_code(EBUSY);
        }
        Respond(request, std::move(response));
      });
}

void Job::OnJobsRequest(const wire::Request& request) {
  wire::Response response;
  wire::JobStatus& job = *response.mutable_jobs()->add_jobs();
  job.set_job(id_);
  job.set_pid(options_.NamedBy());
  job.set_command(OneLine(Joined(options_.command)));
  const bool is_away = !options_.away_from.empty();
  job.set_home(is_away ? options_.away_from : places_->node);
  job.set_where(is_away ? places_->node : "");
  job.set_processes(static_cast<std::uint32_t>(Members().size()));
  for (const auto& [pid, deputy] : deputies_) {
    job.set_away(job.away() + (deputy->Away() ? 1 : 0));
  }
  job.set_started_at(
      InSeconds(clock_.Real() - (clock_.Monotonic() - started_)));
  if (checkpoints_) {
    auto& kept = *job.mutable_checkpoints();
    kept.set_folder(checkpoints_->folder());
    kept.set_newest(checkpoints_->newest().number);
    kept.set_taken_at(InSeconds(checkpoints_->newest().taken_at));
    kept.set_failure(checkpoints_->failure());
    kept.mutable_replicas()->Add(replicas_.nodes.begin(),
                                 replicas_.nodes.end());
  }
  Respond(request, std::move(response));
}

}  // namespace ssi
