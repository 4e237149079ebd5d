#include "tasks/submitted/feeder.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <regex>
#include <set>
#include <thread>

#include <fmt/ranges.h>

#include "base/files.h"
#include "base/paths.h"
#include "base/spawn.h"
#include "base/strings.h"
#include "base/this_machine.h"
#include "base/unique_fd.h"
#include "tasks/submitted/job_survey.h"
#include "tasks/submitted/slurm_jobs.h"

namespace ssi::queue {

namespace {

using Verdict = Dependencies::Verdict;

// Slurm's default for MaxArraySize is one more.
constexpr std::uint32_t kLargestPart = 1000;
// After this long without an answer, a submission is repeated. If both have
// worked, the later generation wins.
constexpr double kLongestSubmission = 120;
constexpr double kPauseAfterRefusal = 10;

double SecondsNow() {
  return InSeconds(SystemClock().Real());
}

// Returns false if Slurm has no room for so many.
Result<bool> SubmitRun(LedgerLock& lock, const Positions& positions,
                       const std::string& dependency) {
  Ledger& ledger = lock.ledger();
  SSI_TRY(lock.Set(positions, Span::SUBMITTING));
  const int generation = ledger.spans_size() - 1;
  const auto output = SubmitSpan(lock.record(), ledger.spans(generation),
                                 generation, dependency);
  const std::uint32_t id = IdIn(output.out);
  const Refusal refusal = RefusalIn(output.err);
  ledger.set_refusal(id != 0 ? "" : workers::QuoteOutput(output.err));
  ledger.set_refused_at(id != 0 ? 0 : SecondsNow());
  if (id != 0) {
    Span& span = *ledger.mutable_spans(generation);
    span.set_state(Span::SUBMITTED);
    span.set_slurm_id(id);
    span.set_time(SecondsNow());
  } else if (refusal != Refusal::kUnclear) {
    ledger.mutable_spans()->RemoveLast();
  }
  SSI_TRY(lock.Commit());
  if (id == 0 && refusal != Refusal::kNoRoom) {
    return Fail(ErrorCode::kDenied, "{}", ledger.refusal());
  }
  return id != 0;
}

// Returns the terms for a job that waits for all elements of `record`, or ""
// if that job must stay as it is.
std::string TermsForArray(const std::string& type, const JobRecord& record,
                          const Ledger& ledger) {
  const Elements elements = JobSurvey().Look(record).elements;
  const auto generations = GenerationsOf(ledger, elements.size());
  std::string terms;
  for (std::uint32_t position = 0; position < elements.size(); ++position) {
    const auto state = elements.StateOf(position);
    if (HasEnded(state)
            ? state != Elements::State::kDone && type != "afterany"
            : ledger.spans(generations[position]).state() != Span::SUBMITTED) {
      return "";
    }
    if (!HasEnded(state)) {
      terms +=
          ":" + SlurmNameOf(ledger, generations[position],
                            NameOf(record.job(), elements.array(), position),
                            position)
                    .Text();
    }
  }
  return terms.empty() ? "" : type + terms;
}

// The names under which Slurm has known the elements of `record`, with their
// current ones.
std::map<std::string, std::string> RenamedElements(const JobRecord& record,
                                                   const Ledger& ledger,
                                                   const Positions& positions) {
  const JobArray array = record.Array();
  std::map<std::string, std::string> names;
  for (const std::uint32_t position : positions) {
    const JobName name = NameOf(record.job(), array, position);
    const int current = GenerationOf(ledger, position);
    const std::string fresh =
        SlurmNameOf(ledger, current, name, position).Text();
    for (int old = 0; old < current; ++old) {
      if (const Span& span = ledger.spans(old);
          span.slurm_id() != 0 && position - span.first() < span.count()) {
        names[SlurmNameOf(ledger, old, name, position).Text()] = fresh;
      }
    }
  }
  return names;
}

// Makes the waiting dependents of elements wait for their new Slurm jobs.
// squeue prints terms such as "afterok:12(failed)" and
// "afterany:13_*(unfulfilled)".
void RedirectDependents(const JobRecord& record, const Ledger& ledger,
                        const Positions& positions) {
  const auto renamed = RenamedElements(record, ledger, positions);
  if (renamed.empty()) {
    return;
  }
  const slurm::SlurmClient slurm =
      ClientFor(record.job(), std::chrono::seconds(5));
  const std::string whole = fmt::format("{}_*", record.job().id());
  const auto waiting = slurm.Run(
      {"squeue", "--noheader", "--me", "--states=PENDING", "--format=%i %E"});
  for (const std::string& line : SplitAt(waiting.out, '\n')) {
    const char separator = line.contains('?') ? '?' : ',';
    auto terms = SplitAt(line.substr(line.find(' ') + 1), separator);
    bool has_changed = false;
    for (std::string& term : terms) {
      term = term.substr(0, term.find('('));
      const std::string type = term.substr(0, term.find(':'));
      const std::string other = term.substr(term.find(':') + 1);
      const auto found = renamed.find(other);
      std::string fresh =
          found != renamed.end() ? type + ":" + found->second : "";
      if (other == whole && type != "aftercorr") {
        fresh = TermsForArray(type, record, ledger);
      }
      has_changed = has_changed || !fresh.empty();
      term = fresh.empty() ? term.substr(0, term.find("_*")) : fresh;
    }
    if (has_changed) {
      const std::string job = std::regex_replace(line.substr(0, line.find(' ')),
                                                 std::regex("%[0-9]+"), "");
      (void)slurm.Order(
          {"scontrol", "update", "JobId=" + job,
           fmt::format("Dependency={}",
                       fmt::join(terms, std::string(1, separator)))});
      JobSurvey::ForgetListing(record);
    }
  }
}

// Submits the waiting elements of one job.
class JobFeed {
 public:
  enum class Outcome : std::uint8_t { kNothingLeft, kBlocked, kWaits, kNoRoom };

  JobFeed(LedgerLock& lock, JobSurvey& survey)
      : lock_(lock),
        record_(lock.record()),
        survey_(survey),
        array_(record_.Array()) {}

  Result<Outcome> Run(bool has_earlier_namesake) {
    SSI_ASSIGN(const Positions ready, FindReady(has_earlier_namesake));
    Positions submitted;
    const auto all = SubmitParts(ready, submitted);
    RedirectDependents(record_, lock_.ledger(), submitted);
    SSI_ASSIGN(const bool had_room, all);
    if (!had_room) {
      return Outcome::kNoRoom;
    }
    if (submitted.size() < ready.size() || has_pending_) {
      return Outcome::kWaits;
    }
    return has_blocked_ ? Outcome::kBlocked : Outcome::kNothingLeft;
  }

 private:
  Positions FindWaiting() {
    const Ledger& ledger = lock_.ledger();
    const auto generations = GenerationsOf(ledger, array_.indexes.size());
    const double now = SecondsNow();
    Positions waiting;
    for (std::uint32_t position = 0; position < generations.size();
         ++position) {
      const Span& span = ledger.spans(generations[position]);
      const bool is_unanswered = span.state() == Span::SUBMITTING;
      if (is_unanswered && now < span.time() + kLongestSubmission) {
        has_pending_ = true;
      } else if (is_unanswered || span.state() == Span::WAITING) {
        waiting.push_back(position);
      }
    }
    return waiting;
  }

  // The dependencies of an element that has begun were met then.
  Result<Positions> FindReady(bool has_earlier_namesake) {
    const Job& job = record_.job();
    const auto begun = record_.Indexes();
    const auto dependencies = survey_.DependenciesOf(job);
    if (!dependencies && begun.empty()) {
      dependency_ = job.dependency();
    } else if (job.array().empty() && job.dependency().contains("singleton")) {
      dependency_ = "singleton";
    }
    std::optional<Verdict> verdict;
    std::map<Verdict, Positions> by_verdict;
    for (const std::uint32_t position : FindWaiting()) {
      const std::uint32_t index = array_.indexes[position];
      if (dependencies && (!verdict || dependencies->IsPerElement())) {
        verdict = survey_.Judge(*dependencies, index, has_earlier_namesake);
      }
      const bool has_begun = std::ranges::binary_search(begun, index);
      by_verdict[has_begun ? Verdict::kMet : verdict.value_or(Verdict::kMet)]
          .push_back(position);
    }
    has_pending_ = has_pending_ || by_verdict.contains(Verdict::kPending);
    if (by_verdict.contains(Verdict::kBlocked) && job.dies_if_blocked()) {
      SSI_TRY(lock_.Set(by_verdict[Verdict::kBlocked], Span::CANCELLED));
    } else {
      has_blocked_ = by_verdict.contains(Verdict::kBlocked);
    }
    return std::move(by_verdict[Verdict::kMet]);
  }

  // Returns nullopt if Slurm does not answer.
  std::optional<std::size_t> CountInSlurm() {
    std::size_t count = 0;
    for (const Span& span : lock_.ledger().spans()) {
      if (span.state() != Span::SUBMITTED) {
        continue;
      }
      const SlurmListing& listing = survey_.ListingFor(record_);
      if (listing.asked_at() == 0) {
        return std::nullopt;
      }
      count += span.time() > listing.asked_at()
                   ? std::min<std::size_t>(span.count(), array_.indexes.size())
                   : listing.CountUnfinished(span.slurm_id());
    }
    return count;
  }

  // Slurm gets about one large part at a time, and a throttle holds across
  // parts.
  Result<bool> SubmitParts(const Positions& ready, Positions& submitted) {
    const auto counted =
        ready.empty() || record_.job().array().empty() ? 0 : CountInSlurm();
    std::size_t in_slurm = counted.value_or(kLargestPart);
    std::size_t most = kLargestPart;
    while (submitted.size() < ready.size() && in_slurm < kLargestPart / 2) {
      Positions part = {ready[submitted.size()]};
      while (part.size() < most &&
             submitted.size() + part.size() < ready.size() &&
             ready[submitted.size() + part.size()] == part.back() + 1) {
        part.push_back(part.back() + 1);
      }
      if (in_slurm > 0 && in_slurm + part.size() > array_.limit) {
        break;
      }
      SSI_ASSIGN(const bool is_accepted, SubmitRun(lock_, part, dependency_));
      if (is_accepted) {
        in_slurm += part.size();
        submitted.insert(submitted.end(), part.begin(), part.end());
      } else if (most = part.size() / 2; most == 0) {
        return false;
      }
    }
    return true;
  }

  LedgerLock& lock_;
  const JobRecord& record_;
  JobSurvey& survey_;
  JobArray array_;
  std::string dependency_;  // for Slurm to decide
  bool has_pending_ = false;
  bool has_blocked_ = false;
};

JobFeed::Outcome FeedJob(const JobRecord& record, JobSurvey& survey,
                         bool has_earlier_namesake) {
  using enum JobFeed::Outcome;
  if (!OwnerLease::Peek(record.LedgerLease()).empty()) {
    return kWaits;
  }
  auto lock = LedgerLock::Acquire(record);
  if (!lock) {
    return kWaits;
  }
  if (const Ledger& ledger = lock->ledger();
      std::abs(SecondsNow() - ledger.refused_at()) < kPauseAfterRefusal) {
    return RefusalIn(ledger.refusal()) == Refusal::kNoRoom ? kNoRoom : kWaits;
  }
  const auto outcome =
      JobFeed(*lock, survey).Run(has_earlier_namesake).value_or(kWaits);
  if (outcome == kNothingLeft) {
    record.Unmark();
  }
  return outcome;
}

std::string FeederLease() {
  return fmt::format("{}/feeder-{}", StateDir().value_or("/nonexistent"),
                     HostName());
}

}  // namespace

Result<LedgerLock> LedgerLock::Acquire(const JobRecord& record) {
  constexpr int kTries = 150;
  LedgerLock lock;
  lock.record_ = &record;
  // A purge may have taken that copy of the record.
  SSI_TRY(MakeMissingDirectories(record.directories().back()));
  for (int tries = 1; !lock.lease_; ++tries) {
    auto lease = OwnerLease::Acquire(record.LedgerLease(),
                                     {[](const std::string&) { return true; }});
    if (lease) {
      lock.lease_ = *std::move(lease);
    } else if (lease.error().code != ErrorCode::kRetry || tries == kTries) {
      return std::unexpected(lease.error().WithContext(
          fmt::format("cannot change job {}", record.job().id())));
    } else {
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
  }
  SSI_ASSIGN(lock.ledger_, record.ReadLedger());
  return lock;
}

Status LedgerLock::Set(const Positions& positions, Span::State state) {
  SSI_TRY(state == Span::WAITING ? record_->MarkUnsubmitted() : Status());
  AddSpans(ledger_, positions, state, SecondsNow());
  return Commit();
}

Status LedgerLock::Commit() {
  SSI_TRY(Renew());
  return record_->WriteLedger(ledger_);
}

// The later ones wait behind the first.
void KeepNamesakesWaiting(const Job& job, const std::string& slurm_id) {
  const slurm::SlurmClient slurm = ClientFor(job, std::chrono::seconds(5));
  const auto waiting =
      slurm.Run({"squeue", "--noheader", "--me", "--states=PENDING", "--sort=i",
                 "--name=" + job.name(), "--format=%F %E"});
  const auto lines = SplitAt(waiting.out, '\n');
  const auto first = std::ranges::find_if(lines, [](const std::string& line) {
    return line.contains("singleton") && !line.contains('?');
  });
  if (first == lines.end() || first->contains("afterany:" + slurm_id + "(")) {
    return;
  }
  const std::string terms = std::regex_replace(
      first->substr(first->find(' ') + 1), std::regex(R"(\([a-z]*\)|_\*)"), "");
  (void)slurm.Order(
      {"scontrol", "update", "JobId=" + first->substr(0, first->find(' ')),
       fmt::format("Dependency={},afterany:{}", terms, slurm_id)});
}

Status Resubmit(LedgerLock& lock, std::uint32_t position,
                const std::string& slurm_job) {
  SSI_TRY(lock.Set({position}, Span::WAITING));
  SSI_ASSIGN(const bool is_accepted,
             SubmitRun(lock, {position}, "afterany:" + slurm_job));
  if (!is_accepted) {
    return Fail(ErrorCode::kRetry, "{}", lock.ledger().refusal());
  }
  RedirectDependents(lock.record(), lock.ledger(), {position});
  KeepNamesakesWaiting(
      lock.record().job(),
      std::to_string(lock.ledger().spans().rbegin()->slurm_id()));
  return {};
}

bool FeedJobs() {
  using enum JobFeed::Outcome;
  JobSurvey survey;
  std::set<std::string> names;
  bool is_needed = false;
  for (const JobRecord& record : JobRecord::Unsubmitted()) {
    const auto outcome =
        FeedJob(record, survey, names.contains(record.job().name()));
    if (outcome == kNoRoom) {
      return true;
    }
    is_needed = is_needed || outcome == kWaits;
    if (outcome != kNothingLeft) {
      names.insert(record.job().name());
    }
  }
  return is_needed;
}

// In a job it would end with the allocation.
void EnsureFeeder() {
  const auto null = Open("/dev/null", O_RDWR);
  if (FeedJobs() && null && std::getenv("SLURM_JOB_ID") == nullptr &&
      OwnerLease::Peek(FeederLease()).empty()) {
    (void)Spawn({ProgramDirectory() + "/ssictl", "queue"},
                {.streams = {null->get(), null->get(), null->get()},
                 .own_session = true});
  }
}

void FeedUnlessFed() {
  if (OwnerLease::Peek(FeederLease()).empty()) {
    EnsureFeeder();
  }
}

// The lease is this host's, so it needs no renewal. A submission may rely on it
// until it is released.
void RunFeeder() {
  (void)!::chdir("/");
  const Nanos began = SystemClock().Monotonic();
  for (bool is_needed = true; is_needed; is_needed = FeedJobs()) {
    const auto lease = OwnerLease::Acquire(FeederLease(), {});
    if (!lease) {
      return;
    }
    while (FeedJobs()) {
      std::this_thread::sleep_for(
          std::clamp<Nanos>((SystemClock().Monotonic() - began) / 20,
                            std::chrono::seconds(3), std::chrono::minutes(1)));
    }
  }
}

}  // namespace ssi::queue
