// NamespacedJob: setup and checkpoints.
#include <sys/wait.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <spdlog/spdlog.h>

#include "base/exit_status.h"
#include "base/files.h"
#include "checkpoint/criu/find_criu.h"
#include "checkpoint/processes/start_times.h"
#include "checkpoint/sockets/former_addresses.h"
#include "checkpoint/sockets/lost_connections.h"
#include "job/save/namespaced_job.h"

namespace ssi {

namespace {

// Each of a batch system's two SIGTERMs may kill `criu --version`, and the job
// could then never leave this node.
Result<checkpoint::Criu> FindCriuDespiteSignals() {
  auto criu = checkpoint::FindCriu();
  for (int retries = 2; !criu && retries > 0; --retries) {
    criu = checkpoint::FindCriu();
  }
  return criu;
}

}  // namespace

checkpoint::Manifest NamespacedJob::About() const {
  checkpoint::Manifest about;
  std::error_code failed;
  *about.mutable_settings() = job_.options.saving;
  about.set_job(job_.id);
  about.set_keeps_code(!job_.options.in_place);
  about.set_node(job_.node());
  about.set_working_directory(std::filesystem::current_path(failed));
  for (const auto& word : job_.options.command) {
    about.add_command(word);
  }
  if (const char* temporary = std::getenv("TMPDIR")) {
    about.set_temporary_directory(temporary);
  }
  if (const auto& task = job_.options.task) {
    about.set_node(task->node);
    *about.mutable_task() = task->state;
  }
  return about;
}

std::int64_t NamespacedJob::JobStartedAt() const {
  const std::int64_t known = job_.options.checkpoints.job_started_at;
  return known != 0 ? known : job_.started_real.count();
}

void NamespacedJob::BeginUndoLog() {
  using Shield = JobOptions::Shield;
  if (job_.options.checkpoints.directory.empty() &&
      job_.options.shield != Shield::kAlways) {
    return;
  }
  JobUndoLog::Hooks hooks;
  hooks.on_gap = [this] {
    if (checkpoints_) {
      checkpoints_->TakeSoon();
    }
  };
  hooks.on_save_needed = [this](undo::SaveNeed need) {
    if (effect_saves_) {
      effect_saves_->OnNeed(need);
    }
  };
  undo_log_ = std::make_unique<JobUndoLog>(
      job_.loop, job_.options.checkpoints.directory, About(),
      job_.options.task ? job_.options.task->logs : std::vector<std::string>(),
      HostPid{job_.main}, std::move(hooks));
  Status shielded = job_.options.shield == Shield::kNo
                        ? Status()
                        : undo_log_->InstallShield();
  if (const auto& restored = job_.options.undo_log) {
    undo_log_->ContinueAfterRestore(restored->state, restored->manifest,
                                    restored->directory);
    for (const std::string& change :
         checkpoint::FormerAddresses::OfJob().changes()) {
      spdlog::info("{}", change);
    }
  } else if (shielded && job_.options.shield == Shield::kAlways) {
    shielded = undo_log_->Trace();
  }
  if (job_.options.task && job_.options.task->is_at_zero) {
    ReleaseFromZero();
  }
  if (!shielded) {
    spdlog::warn("the end of {}'s allocation may kill the job: {}", job_.node(),
                 shielded.error().message);
  }
}

// The relay learns of checkpoint zero before it learns that the task runs.
void NamespacedJob::ReleaseFromZero() {
  if (const Status taken =
          job_.options.undo_log ? Status() : undo_log_->BeginAtZero()) {
    job_.front->Tell(FrontMessage::Kind::kSaved, 0);
  } else {
    job_.front->SendText(FrontMessage::Kind::kUnsavable, taken.error().message);
  }
  ::kill(job_.main, SIGCONT);
}

void NamespacedJob::RefreshStats() {
  if (checkpoint::RefreshCoveredStats()) {
    stats_timer_.Start(std::chrono::milliseconds(200),
                       [this] { RefreshStats(); });
  }
}

Status NamespacedJob::Begin(std::function<bool()> release_held,
                            std::function<void()> on_resumed) {
  RefreshStats();
  SSI_ASSIGN(auto criu, job_.options.task
                            ? Result<checkpoint::Criu>(
                                  checkpoint::Criu{job_.options.task->criu, {}})
                            : FindCriuDespiteSignals());
  JobQuiescer::Hooks hooks;
  hooks.release_held = std::move(release_held);
  hooks.deputies = [this] {
    std::vector<Deputy*> all;
    for (const auto& [pid, deputy] : members_.deputies()) {
      all.push_back(deputy.get());
    }
    return all;
  };
  hooks.settle_streams = [this](OnSettled settled) {
    SettleStreams(std::move(settled));
  };
  hooks.on_resumed = [this, on_resumed = std::move(on_resumed)] {
    job_.front->Tell(FrontMessage::Kind::kResumed, 0);
    // Posted: it may find that CMD has exited, which destroys the caller.
    job_.loop.Post(on_resumed);
  };
  quiescer_ = std::make_unique<JobQuiescer>(
      job_.loop, job_.clock, job_.node(), HostPid{job_.main}, std::move(hooks));
  const checkpoint::Manifest about = About();
  JobDeparture::Plan plan;
  plan.criu = criu.path;
  plan.about = about;
  plan.terms.set_job(job_.id);
  plan.terms.set_home(job_.options.away_from.empty() ? job_.node()
                                                     : job_.options.away_from);
  plan.terms.mutable_near()->Add(job_.options.near.begin(),
                                 job_.options.near.end());
  plan.terms.set_memory(job_.options.memory);
  plan.terms.set_bound(job_.options.bound);
  plan.terms.set_checkpoints(job_.options.checkpoints.directory);
  plan.terms.set_verbose(job_.options.verbose);
  plan.terms.set_debug(job_.options.debug);
  plan.terms.set_home_clock(job_.options.home_clock);
  plan.undo_log = undo_log_.get();
  plan.job_started_at = JobStartedAt();
  departure_ = std::make_unique<JobDeparture>(
      job_.loop, job_.clock, std::move(plan), HostPid{job_.main}, *quiescer_,
      [this](const wire::JobMoved& moved) {
        job_.front->SendText(FrontMessage::Kind::kMoved,
                             moved.SerializeAsString());
      });
  return job_.options.checkpoints.directory.empty()
             ? Status()
             : BeginCheckpoints(criu.path, about);
}

Status NamespacedJob::BeginCheckpoints(const std::string& criu,
                                       const checkpoint::Manifest& about) {
  const CheckpointOptions& wanted = job_.options.checkpoints;
  const checkpoint::Settings& settings = job_.options.saving;
  JobCheckpoints::Plan plan;
  plan.directory = wanted.directory;
  if (const auto& restored = job_.options.undo_log) {
    plan.restored_from = restored->directory;
  }
  plan.criu = criu;
  plan.root = HostPid{job_.main};
  plan.about = about;
  plan.files.directories = {settings.save().begin(), settings.save().end()};
  if (!about.temporary_directory().empty()) {
    plan.files.directories.push_back(about.temporary_directory());
  }
  plan.undo_log = undo_log_.get();
  plan.home = job_.context.get();
  plan.may_be_dying = [this] {
    return termination_ && termination_->MayBeDying();
  };
  plan.files.left_out = wanted.directory;
  plan.files.job_started_at = JobStartedAt();
  plan.files.limit = settings.save_limit();
  if (job_.options.task) {
    task_ = std::make_unique<TaskSaves>(job_, *undo_log_);
    task_->Adapt(plan);
  }
  const auto on_made = [this] {
    const JobCheckpoints::Taken& made = checkpoints_->newest();
    if (task_) {
      job_.front->SendText(
          FrontMessage::Kind::kSaveCost,
          {reinterpret_cast<const char*>(&made.cost), sizeof made.cost});
    }
    job_.front->Tell(FrontMessage::Kind::kSaved, static_cast<int>(made.number));
    if (effect_saves_) {
      effect_saves_->OnSaved();
    }
    ReplicateCheckpoint();
  };
  SSI_ASSIGN(checkpoints_,
             JobCheckpoints::Begin(job_.loop, job_.clock, std::move(plan),
                                   *quiescer_, on_made));
  if (LastCheckpoint() > 0) {
    undo_log_->OnEarlierCheckpoint();
  }
  if (settings.every() > 0) {
    effect_saves_ =
        std::make_unique<EffectSaves>(job_.loop, job_.clock, *checkpoints_);
  }
  if (task_) {
    task_->Begin(*checkpoints_);
  } else {
    termination_ =
        std::make_unique<Termination>(job_, *checkpoints_, *undo_log_);
  }
  return {};
}

// Replicates the newest checkpoint. Those superseded during a copy are skipped.
void NamespacedJob::ReplicateCheckpoint() {
  const unsigned last = LastCheckpoint();
  if (job_.options.saving.replicas() == 0 || !job_.link ||
      replicas_.number == last) {
    return;
  }
  if (std::exchange(replicas_.under_way, true)) {
    return;
  }
  wire::Request request;
  auto& copy = *request.mutable_copy();
  copy.set_directory(checkpoints_->directory());
  copy.set_number(last);
  copy.set_nodes(job_.options.saving.replicas());
  copy.set_keep(job_.options.saving.keep());
  job_.link->Ask(
      std::move(request), [this, last](Result<wire::Response> response) {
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
          spdlog::warn("checkpoint {} has fewer replicas than requested: {}",
                       last, failure);
        }
        replicas_.failure = std::move(failure);
        ReplicateCheckpoint();
      });
}

// A job that a signal has ended may yet go on from its checkpoint.
int NamespacedJob::CheckResults(int wait_status) {
  constexpr int kBySignal = 128;
  if (!undo_log_ || IsTerminating()) {
    return wait_status;
  }
  const bool has_exited =
      WIFEXITED(wait_status) && WEXITSTATUS(wait_status) <= kBySignal;
  for (const Status& result :
       {has_exited ? undo_log_->PutBackDisplaced() : Status(),
        checkpoint::LostConnections::OfJob().CheckNoClientFailed()}) {
    if (result) {
      continue;
    }
    spdlog::error("{}", result.error().message);
    if (const auto& task = job_.options.task; task && !task->logs.empty()) {
      std::ofstream(task->logs.back(), std::ios::app)
          << "ssibatch: " << result.error().message << '\n';
    }
    wait_status = wait_status != 0 ? wait_status : W_EXITCODE(kOwnFailure, 0);
  }
  return wait_status;
}

// Replicas are deleted only on success: a killed job may need a restart,
// because its machine may be shutting down.
void NamespacedJob::OnEnded(bool well) {
  if (quiescer_) {
    quiescer_->Cancel();  // its callbacks point into the objects below
  }
  if (checkpoints_) {
    checkpoints_->OnCommandExited();
  }
  if (termination_ && termination_->OnCommandExited()) {
    job_.front->Tell(FrontMessage::Kind::kTerminated, 0);
  } else if (well && job_.link && job_.options.saving.replicas() > 0) {
    wire::Request request;
    request.mutable_copy()->set_directory(job_.options.checkpoints.directory);
    job_.link->Ask(std::move(request), [](const auto& /*response*/) {});
  }
  if (task_) {
    task_->OnCommandExited();
  }
  termination_.reset();
  effect_saves_.reset();
  checkpoints_.reset();
  if (departure_) {
    departure_->Abort("the job has ended");
  }
  on_settled_ = nullptr;
}

void NamespacedJob::SettleStreams(OnSettled on_settled) {
  // Not earlier: the loss may become known when its process returns home.
  if (damage_) {
    on_settled(Fail(ErrorCode::kSystem, "{}", *damage_));
    return;
  }
  on_settled_ = std::move(on_settled);
  job_.front->Tell(FrontMessage::Kind::kSettle, ++settle_number_);
}

void NamespacedJob::OnStreamsSyncing(std::int32_t number) {
  if (number == settle_number_ && on_settled_ && quiescer_) {
    quiescer_->OnSyncing();
  }
}

void NamespacedJob::OnStreamsSettled(std::int32_t number, std::string_view text,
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
    on_settled(Fail(ErrorCode::kSystem, "cannot save the job's unread input"));
  } else {
    on_settled(
        checkpoint::StoppedStreams{*std::move(streams), *std::move(unread)});
  }
}

void NamespacedJob::OnTaskMessage(const FrontMessage& message,
                                  std::string_view text) {
  using enum FrontMessage::Kind;
  if (message.kind == kOffsets || message.kind == kNoOffsets) {
    if (message.value == settle_number_ && on_settled_) {
      std::exchange(on_settled_, nullptr)(
          message.kind == kOffsets ? task_->OnOffsets(text)
                                   : Fail(ErrorCode::kInvalid, "{}", text));
    }
  } else if (message.kind == kReconnect) {
    if (checkpoints_) {
      checkpoints_->AllowReconnects();
    }
  } else if (checkpoints_) {
    task_->OnRequest(*checkpoints_, message);
  } else if (!job_.main_status && message.kind != kHurry) {
    job_.front->SendText(kNotTaken,
                         "its checkpoint directory cannot be opened");
  }
}

void NamespacedJob::OnCheckpointRequest(const wire::Request& request) {
  if (!checkpoints_) {
    wire::Response response;
    response.set_error(
        "the job was started without --checkpoint: it cannot be saved");
    response.set_code(EOPNOTSUPP);
    job_.Respond(request, std::move(response));
    return;
  }
  checkpoints_->Take(
      [this, request](const Result<JobCheckpoints::Taken>& taken) {
        wire::Response response;
        if (taken) {
          auto& made = *response.mutable_checkpoint();
          made.set_folder(checkpoints_->directory());
          made.set_number(taken->number);
          made.set_stood_still(InSeconds(taken->cost.pause));
        } else {
          response.set_error("no checkpoint: " + taken.error().message);
          response.set_code(EBUSY);
        }
        job_.Respond(request, std::move(response));
      });
}

bool NamespacedJob::SaveBeforeSigterm(Termination::Receiver receiver) {
  if (termination_) {
    departure_->Abort("it has got SIGTERM");
    termination_->OnSigterm(receiver);
  }
  return termination_ != nullptr;
}

void NamespacedJob::DescribeCheckpoints(wire::JobStatus& job) const {
  if (checkpoints_) {
    auto& kept = *job.mutable_checkpoints();
    kept.set_folder(checkpoints_->directory());
    kept.set_newest(checkpoints_->newest().number);
    kept.set_taken_at(InSeconds(checkpoints_->newest().taken_at));
    kept.set_failure(checkpoints_->failure());
    kept.mutable_replicas()->Add(replicas_.nodes.begin(),
                                 replicas_.nodes.end());
  }
}

}  // namespace ssi
