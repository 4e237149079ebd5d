#include "node/pools/work_survey.h"

#include <algorithm>
#include <set>

#include "base/shell_quote.h"
#include "base/strings.h"
#include "job/eligible_nodes.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"
#include "proto/states.h"
#include "slurm/workers/command.h"

namespace ssi {

namespace {

constexpr Nanos kSurveyInterval = std::chrono::seconds(2);
constexpr Nanos kSurveyLifetime = std::chrono::seconds(60);
// Shorter programs are not worth an allocation.
constexpr double kCpuSecondsForWorker = 5;

std::optional<workers::Resumable> ResumableBatch(
    const wire::BatchStatus& batch) {
  const HostPid pid{batch.pid()};
  auto words = SplitAt(ReadProc(pid, "cmdline").value_or(""), '\0');
  const std::string directory = ProcLink(pid, "cwd");
  if (words.empty() || directory.empty() || batch.name() == "-") {
    return std::nullopt;
  }
  std::string command = fmt::format("cd {} && ssirun", ShellQuote(directory));
  // A --resume in the batch's name is an option of the user's command.
  if (std::ranges::count(words, "--resume") <=
      (batch.name().contains("--resume") ? 1 : 0)) {
    command += " --resume";
  }
  for (std::size_t i = 1; i < words.size(); ++i) {
    command += " " + ShellQuote(words[i]);
  }
  workers::Resumable work;
  work.set_key(directory + " " + batch.name());
  work.set_command(command);
  work.set_started_at(batch.started_at());
  return work;
}

}  // namespace

Workload WorkSurvey::Look() {
  Refresh();
  Workload work;
  wire::JobsResponse listed;
  batches_.AddTo(listed);
  for (auto& batch : *listed.mutable_batches()) {
    const auto stat = StatFields::Read(HostPid{batch.pid()});
    if (stat && stat->state() != 'T') {
      work.batches.push_back(std::move(batch));
    }
  }
  for (auto& request : hooks_.unsatisfied()) {
    const auto* job = hooks_.job(request.job());
    if (job != nullptr && job->near().empty()) {
      work.queues.push_back(std::move(request));
    }
  }
  if (clock_.Boot() - asked_at_ > kSurveyLifetime) {
    candidates_.clear();
  }
  for (const auto& process : candidates_) {
    const auto known = mobility_.find(process.pid());
    if (known == mobility_.end() || known->second.obstacle == "") {
      work.processes.push_back(process);
    } else if (known->second.obstacle) {
      work.immovable = fmt::format("process {} cannot migrate: {}",
                                   process.pid(), *known->second.obstacle);
    }
  }
  return work;
}

void WorkSurvey::Refresh() {
  if (is_asking_ || clock_.Boot() - asked_at_ < kSurveyInterval) {
    return;
  }
  is_asking_ = true;
  asked_at_ = clock_.Boot();
  hooks_.processes([this](const wire::Response& listed) {
    OnProcesses(listed.processes());
    wire::Request request;
    request.mutable_jobs();
    hooks_.ask(request, [this](const wire::Response& response) {
      jobs_ = response.jobs();
      is_asking_ = false;
    });
  });
}

void WorkSurvey::OnProcesses(const wire::ProcessesResponse& processes) {
  candidates_.clear();
  std::set<std::int32_t> at_home;
  for (const auto& process : processes.processes()) {
    const auto* job = hooks_.job(process.job());
    // At home, the processes of a whole job are also listed individually.
    if (process.guest() || GetState(process) == ProcessState::kWaiting ||
        (job != nullptr &&
         (!job->near().empty() || (job->whole() && process.whole() == 0)))) {
      continue;
    }
    if (GetState(process) != ProcessState::kHome) {
      candidates_.push_back(process);
    } else if (!process.steered() && IsComputing(process) &&
               process.cpu_home() + process.cpu_away() >=
                   kCpuSecondsForWorker) {
      candidates_.push_back(process);
      at_home.insert(process.pid());
      CheckMobility(process.pid());
    }
  }
  std::erase_if(mobility_, [&at_home](const auto& entry) {
    return !at_home.contains(entry.first);
  });
}

void WorkSurvey::CheckMobility(std::int32_t pid) {
  const auto [entry, is_new] = mobility_.try_emplace(pid);
  if (!is_new && clock_.Boot() - entry->second.asked_at < kSurveyLifetime) {
    return;
  }
  entry->second.asked_at = clock_.Boot();
  wire::Request request;
  request.mutable_why()->set_pid(pid);
  hooks_.ask(request, [this, pid](const wire::Response& response) {
    const auto known = mobility_.find(pid);
    if (known != mobility_.end() && response.has_why()) {
      const auto& why = response.why();
      known->second.obstacle =
          why.cantmove() == WhyNoEligibleNode(why) ? "" : why.cantmove();
    }
  });
}

std::vector<workers::Resumable> WorkSurvey::Resumables(
    const Workload& work) const {
  std::vector<workers::Resumable> all;
  for (const auto& batch : work.batches) {
    if (auto resumable = ResumableBatch(batch)) {
      all.push_back(*std::move(resumable));
    }
  }
  for (const auto& job : jobs_.jobs()) {
    if (!job.is_replica() && job.checkpoints().newest() > 0 &&
        hooks_.job(job.job()) != nullptr) {
      workers::Resumable& saved = all.emplace_back();
      saved.set_key(job.checkpoints().folder());
      saved.set_command("ssirun --restart " + ShellQuote(saved.key()));
    }
  }
  return all;
}

}  // namespace ssi
