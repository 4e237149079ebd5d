#include "tasks/submitted/job_changes.h"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>

#include <fmt/ranges.h>

#include "base/strings.h"
#include "base/text_format.h"
#include "tasks/submitted/feeder.h"
#include "tasks/submitted/job_spec.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

namespace {

// They make the job what it is, or concern only the call that submits it.
constexpr auto kFixedOptions = std::to_array<const char*>(
    {"array",      "begin",   "chdir",        "clusters",
     "dependency", "error",   "export",       "export-file",
     "hold",       "input",   "job-name",     "open-mode",
     "output",     "ssi-max", "ssi-rehearse", "ssi-sbatch-dir",
     "test-only",  "usage",   "version",      "wait",
     "wrap"});

// An empty field of `scontrol update` marks what ssi carries out itself.
const std::map<std::string, std::string>& UpdatableOptions() {
  static const std::map<std::string, std::string> kFields = {
      {"account", "Account"},
      {"comment", "Comment"},
      {"constraint", "Features"},
      {"cpus-per-task", "CPUsPerTask"},
      {"exclude", "ExcNodeList"},
      {"mail-type", "MailType"},
      {"mail-user", "MailUser"},
      {"mem", "MinMemoryNode"},
      {"mem-per-cpu", "MinMemoryCPU"},
      {"nice", "Nice"},
      {"nodelist", "ReqNodeList"},
      {"partition", "Partition"},
      {"qos", "QOS"},
      {"reservation", "ReservationName"},
      {"ssi-allocation", ""},
      {"ssi-every", ""},
      {"ssi-reconnect", ""},
      {"time", ""}};
  return kFields;
}

// scontrol takes a size only in MiB.
std::string InMib(const std::string& size) {
  const std::string lower = LowerCase(size);
  const std::uint64_t number = std::strtoull(size.c_str(), nullptr, 10);
  return std::to_string(lower.contains('k')   ? (number + 1023) >> 10
                        : lower.contains('g') ? number << 10
                        : lower.contains('t') ? number << 20
                                              : number);
}

// Returns Slurm's names for the elements that are in these `states`.
slurm::Words SlurmNamesOf(const FoundJob& found, const Ledger& ledger,
                          const Elements& elements,
                          const std::vector<Elements::State>& states) {
  constexpr std::size_t kIndexesPerName = 1000;
  const auto generations = GenerationsOf(ledger, elements.size());
  std::map<std::uint32_t, Positions> indexes;  // by Slurm's id
  slurm::Words names;
  for (std::uint32_t at = 0; at < elements.size(); ++at) {
    if (std::ranges::contains(states, elements.StateOf(at)) &&
        ledger.spans(generations[at]).state() == Span::SUBMITTED) {
      const JobName name =
          SlurmNameOf(ledger, generations[at],
                      NameOf(found.record.job(), elements.array(), at), at);
      name.index ? indexes[name.id].push_back(*name.index)
                 : names.push_back(name.Text());
    }
  }
  for (const auto& [id, all] : indexes) {
    for (const auto& some : all | std::views::chunk(kIndexesPerName)) {
      names.push_back(fmt::format("{}_[{}]", id, fmt::join(some, ",")));
    }
  }
  return names;
}

Status CheckUpdatable(const FoundJob& found, const slurm::Options& changes) {
  if (found.name.index) {
    return Fail(ErrorCode::kInvalid,
                "the elements of an array share their options: name job {}",
                found.name.id);
  }
  if (changes.by_name.empty()) {
    return Fail(ErrorCode::kInvalid, "name an option, such as --time 30-0");
  }
  for (const std::string& name : changes.by_name | std::views::keys) {
    if (!UpdatableOptions().contains(name)) {
      return changes.Reject(
          name, fmt::format(
                    "only these can change while a job goes on: --{}",
                    fmt::join(UpdatableOptions() | std::views::keys, ", --")));
    }
  }
  return {};
}

// A job that is saved gets the changes from its runner, after this allocation.
Status UpdateInSlurm(const FoundJob& found, const Ledger& ledger,
                     const Elements& elements, const Job& job) {
  using enum Elements::State;
  slurm::Words fields = UpdatesOf(job);
  if (HasUpdatedTime(job)) {
    fields.push_back(
        job.slurm().allocation() == 0
            ? "TimeLimit=UNLIMITED"
            : fmt::format("TimeLimit={}", job.slurm().allocation() / 60));
  }
  for (const std::string& name :
       SlurmNamesOf(found, ledger, elements,
                    fields.empty()     ? std::vector<Elements::State>()
                    : IsContinued(job) ? std::vector{kWaiting, kSaved}
                                       : std::vector{kWaiting, kRunning})) {
    slurm::Words words = {"scontrol", "update", "JobId=" + name};
    words.append_range(fields);
    if (const Status done = ClientFor(job).Order(std::move(words)); !done) {
      return std::unexpected(done.error().WithContext("Slurm refuses that"));
    }
  }
  return {};
}

}  // namespace

Result<Job> WithChanges(Job job, const slurm::Options& changes) {
  for (const char* name : kFixedOptions) {
    if (changes.Has(name)) {
      return changes.Reject(name, "that cannot change; submit a new job");
    }
  }
  SSI_ASSIGN(const Job given, JobOf(changes));
  job.MergeFrom(given);
  if (changes.Has("requeue") || changes.Has("no-requeue") ||
      changes.Has("ssi-requeue")) {
    job.set_may_start_over(given.may_start_over());
    job.set_runs_once(given.runs_once());
  }
  const slurm::SlurmClient slurm = ClientFor(job);
  SSI_TRY(
      PlanChanges(changes, slurm::SiteRules::Parse(slurm.DescribeSite()), job));
  if (const auto tested = TestSubmission(slurm, job.slurm(), {});
      tested.status != 0 && RefusalIn(tested.err) != Refusal::kNoRoom) {
    return Fail(ErrorCode::kInvalid, "Slurm refuses that: {}",
                workers::QuoteOutput(tested.err));
  }
  return job;
}

Result<std::string> UpdateJob(FoundJob found, const slurm::Options& changes) {
  SSI_TRY(CheckUpdatable(found, changes));
  JobRecord& record = found.record;
  JobSurvey::ForgetListing(record);
  SSI_ASSIGN(LedgerLock lock, LedgerLock::Acquire(record));
  SSI_TRY(record.Reload());
  double used = 0;
  const auto view =
      JobSurvey().Look(record, {}, [&used](const accounting::Task& task) {
        used = std::max(used, HasEnded(task) ? 0 : task.run_seconds());
      });
  if (view.elements.IsOver()) {
    return Fail(ErrorCode::kInvalid,
                "job {} has ended; `ssictl retry` takes the same options",
                found.name.Text());
  }
  SSI_ASSIGN(Job job, WithChanges(record.job(), changes));
  if (changes.Has("time") && job.time() != 0 && job.time() <= used) {
    return changes.Reject(
        "time", fmt::format("that is the total, and the job has run for {}",
                            FormatDuration(InNanos(used))));
  }
  job.set_revision(job.revision() + 1);
  for (const std::string& name : changes.by_name | std::views::keys) {
    if (!std::ranges::contains(job.updated(), name)) {
      job.add_updated(name);
    }
  }
  SSI_TRY(lock.Renew());
  SSI_TRY(UpdateInSlurm(found, lock.ledger(), view.elements, job));
  const bool is_later =
      IsContinued(job) && view.elements.Count(Elements::State::kRunning) > 0 &&
      changes.by_name.size() >
          std::size_t{changes.Has("time")} + changes.Has("ssi-reconnect");
  SSI_TRY(record.Update(std::move(job)));
  return fmt::format(
      "job {} is changed{}", found.name.Text(),
      is_later ? "; the present allocation stays as it is, and the next one "
                 "gets the new options"
               : "");
}

// A partition may have another limit.
bool HasUpdatedTime(const Job& job) {
  return job.has_time() &&
         std::ranges::any_of(
             std::array{"time", "ssi-allocation", "partition", "qos"},
             [&job](const char* name) {
               return std::ranges::contains(job.updated(), name);
             });
}

slurm::Words UpdatesOf(const Job& job) {
  const slurm::Options all = OptionsOf(job);
  slurm::Words fields;
  for (const auto& [name, field] : UpdatableOptions()) {
    if (field.empty() || !all.Has(name) ||
        !std::ranges::contains(job.updated(), name)) {
      continue;
    }
    const std::string value = all.Value(name);
    fields.push_back(fmt::format("{}={}", field,
                                 name.starts_with("mem") ? InMib(value)
                                 : name == "nice" && value.empty() ? "100"
                                                                   : value));
  }
  return fields;
}

}  // namespace ssi::queue
