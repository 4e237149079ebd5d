#include "checkpoint/restart/undo_plan.h"

#include <filesystem>

#include <fmt/ranges.h>

#include "base/path_names.h"
#include "base/wording.h"
#include "checkpoint/files/working_directory.h"
#include "checkpoint/undo/log/displaced_files.h"
#include "fs/shared/file_stat.h"

namespace ssi {

namespace {

std::string LineOf(const undo::Finding& finding) {
  return finding.path + " " + finding.text;
}

// Returns the files in the working directory that are newer than the
// checkpoint, and that `is_explained` does not know. Gives up in a large tree.
std::vector<std::string> UnexplainedChanges(
    const checkpoint::Manifest& manifest, const std::string& store,
    const std::function<bool(const std::string&)>& is_explained) {
  namespace stdfs = std::filesystem;
  std::vector<std::string> paths;
  int entries_left = 10'000;
  std::error_code error;
  for (stdfs::recursive_directory_iterator
           at(manifest.working_directory(),
              stdfs::directory_options::skip_permission_denied, error),
       end;
       !error && at != end && --entries_left > 0; at.increment(error)) {
    const std::string path = at->path();
    const FileStat file = StatFile(path).value_or(FileStat());
    if (path == store || path == checkpoint::RollbackBackup::RootFor(store)) {
      at.disable_recursion_pending();
    } else if (S_ISREG(file.mode) &&
               std::cmp_greater(file.changed_at, manifest.taken_at()) &&
               !is_explained(path)) {
      paths.push_back(path);
    }
  }
  std::ranges::sort(paths);
  return paths;
}

}  // namespace

std::vector<std::string> FirstFiles(std::vector<std::string> lines) {
  constexpr std::size_t kMaxListedFiles = 20;
  if (lines.size() > kMaxListedFiles) {
    lines[kMaxListedFiles] =
        fmt::format("and {} more", lines.size() - kMaxListedFiles);
    lines.resize(kMaxListedFiles + 1);
  }
  return lines;
}

std::string ListFiles(std::vector<std::string> lines) {
  return fmt::format("\n  {}", fmt::join(FirstFiles(std::move(lines)), "\n  "));
}

UndoPlan::UndoPlan(Request request)
    : request_(std::move(request)),
      is_directory_lost_(IsWorkingDirectoryReplaced(request_.manifest)) {}

Planned<std::shared_ptr<UndoPlan>> UndoPlan::Make(Request request) {
  std::shared_ptr<UndoPlan> plan(new UndoPlan(std::move(request)));
  if (plan->request_.manifest.undo_segment() != 0) {
    SSI_TRY(plan->Prepare());
  }
  return plan;
}

Planned<void> UndoPlan::Prepare() {
  notices_.clear();
  auto prepared = undo::Rollback::Prepare(
      request_.store, request_.manifest, request_.real_path,
      [this](const std::string& path) {
        return request_.others.NonAncestorsWriteTo(path);
      });
  if (!prepared) {
    return CheckUnusable(prepared.error());
  }
  rollback_.emplace(*std::move(prepared));
  if (!Undoes()) {
    return {};
  }
  const undo::Plan& plan = rollback_->plan();
  std::ranges::transform(plan.warnings, std::back_inserter(notices_), LineOf);
  notices_ = FirstFiles(std::move(notices_));
  SSI_TRY(CheckSubmissions());
  SSI_TRY(CheckUnobserved());
  SSI_TRY(CheckProblems(
      plan.conflicts, "a rollback would undo the changes of other programs",
      "Move these files away if those changes do not matter"));
  return CheckLosses();
}

Planned<void> UndoPlan::CheckUnusable(const Error& error) {
  const std::string problem = "the undo log cannot be used: " + error.message;
  if (error.code == ErrorCode::kGone &&
      request_.manifest.settings().replicas() > 0) {
    notices_.emplace_back(
        "a replica has no undo log: only the job's open files, working "
        "directory and --save directories are checked");
  } else if (AcceptsChanges(request_.changed) && !has_log()) {
    notices_.push_back(
        fmt::format("{}; the {} continues anyway", problem, JobWord()));
  } else {
    return RefuseRestart(RefusalForStoredData(error).verdict,
                         "{}\nThe {}'s files may not match the checkpoint{}",
                         problem, JobWord(), AdviceFor(Remedy::kAcceptFiles));
  }
  return {};
}

Planned<void> UndoPlan::CheckSubmissions() {
  const auto& commands = rollback_->plan().history->submissions();
  if (commands.empty()) {
    return {};
  }
  const std::string problem = fmt::format(
      "the {} has submitted jobs since its checkpoint, and would submit them "
      "again:{}",
      JobWord(), ListFiles({commands.begin(), commands.end()}));
  if (!AcceptsChanges(request_.changed)) {
    return RefuseRestart(RestartVerdict::kDamaged,
                         "{}\nIf that does no harm, or once you have cancelled "
                         "them, --as-is lets it",
                         problem);
  }
  notices_.push_back(problem);
  return {};
}

// What looks like another program's change may then be the job's own.
Planned<void> UndoPlan::CheckUnobserved() {
  const undo::Plan& plan = rollback_->plan();
  if (plan.history->unobserved().empty()) {
    return {};
  }
  const std::string problem =
      fmt::format("the undo log is incomplete: {}",
                  fmt::join(plan.history->unobserved(), "; "));
  if (!AcceptsChanges(request_.changed)) {
    return RefuseRestart(RestartVerdict::kDamaged,
                         "{}\nThe {}'s files may not match the checkpoint{}",
                         problem, JobWord(), AdviceFor(Remedy::kRollBackKnown));
  }
  notices_.push_back(problem + "; only the other changes are rolled back");
  const checkpoint::Manifest& manifest = request_.manifest;
  const auto unexplained = UnexplainedChanges(
      manifest, request_.store, [&](const std::string& path) {
        const auto lists = [&path](const auto& entries) {
          return std::ranges::any_of(
              entries, [&path](const auto& one) { return one.path() == path; });
        };
        return Restores(path) ||
               std::ranges::contains(plan.conflicts, path,
                                     &undo::Finding::path) ||
               lists(manifest.streams()) ||
               (lists(manifest.files()) && !Overrides(path));
      });
  if (!unexplained.empty()) {
    notices_.push_back(
        "these files have changed since the checkpoint, possibly through the "
        "job, and stay as they are:" +
        ListFiles(unexplained));
  }
  return {};
}

Planned<void> UndoPlan::CheckLosses() {
  const checkpoint::Manifest& manifest = request_.manifest;
  const undo::Plan& plan = rollback_->plan();
  std::vector<undo::Finding> losses = plan.losses;
  if (const std::string lost = LostWithWorkingDirectory(manifest);
      !lost.empty() && !Restores(lost)) {
    losses.push_back({lost, "is gone, with the rest of the working directory"});
  }
  if (is_directory_lost_ && manifest.has_directory() &&
      request_.changed == ChangedFiles::kRollBack) {
    const auto inside = std::ranges::stable_partition(
        losses, [&manifest](const undo::Finding& loss) {
          return !IsInOrBelow(loss.path, manifest.working_directory());
        });
    AcceptProblems({inside.begin(), inside.end()});
    losses.erase(inside.begin(), inside.end());
  }
  const Status checked = CheckProblems(
      losses,
      fmt::format("the {} may need files that cannot be rolled back",
                  JobWord()),
      "Restore them with their timestamps (cp -p)");
  if (checked) {
    return {};
  }
  // Other losses end when a mount or a permission is back.
  const bool was_never_saved = std::ranges::any_of(
      plan.history->nodes(), [&plan](const undo::Node& node) {
        return !node.loss.empty() && plan.survey.Of(node) != nullptr &&
               plan.ActionOf(node) == undo::Plan::Action::kLeave;
      });
  return RefuseRestart(
      was_never_saved ? RestartVerdict::kDamaged : RestartVerdict::kNeedsUser,
      "{}", checked.error().message);
}

Status UndoPlan::CheckProblems(const std::vector<undo::Finding>& problems,
                               std::string_view heading,
                               std::string_view advice) {
  std::vector<std::string> lines;
  for (const undo::Finding& problem : problems) {
    if (!IsSavedWhole(problem.path) &&
        !request_.dispensable.contains(problem.path)) {
      lines.push_back(LineOf(problem));
    }
  }
  if (!lines.empty() && !AcceptsChanges(request_.changed)) {
    return Fail(ErrorCode::kInvalid, "{}:{}\n{}{}", heading, ListFiles(lines),
                advice, AdviceFor(Remedy::kRollBackOthers));
  }
  AcceptProblems(problems);
  return {};
}

void UndoPlan::AcceptProblems(const std::vector<undo::Finding>& problems) {
  std::vector<std::string> lines;
  for (const undo::Finding& problem : problems) {
    if (!IsSavedWhole(problem.path)) {
      lines.push_back(LineOf(problem));
      accepted_.insert(problem.path);
    }
  }
  if (!lines.empty()) {
    notices_.push_back(fmt::format(
        "these files cannot be rolled back; the {} continues anyway:{}",
        JobWord(), ListFiles(lines)));
  }
}

// Such a directory goes back to the checkpoint whoever has changed it.
bool UndoPlan::IsSavedWhole(const std::string& path) const {
  const auto& watched = request_.manifest.watched_directories();
  const int count =
      watched.size() -
      (request_.manifest.directory().is_copied() && !is_directory_lost_ ? 1
                                                                        : 0);
  return std::any_of(watched.begin(), watched.begin() + std::max(count, 0),
                     [&path](const std::string& directory) {
                       return IsInOrBelow(path, directory);
                     });
}

std::vector<std::string> UndoPlan::Changes() const {
  std::vector<std::string> lines;
  if (Undoes()) {
    std::ranges::transform(rollback_->plan().changes, std::back_inserter(lines),
                           LineOf);
    std::ranges::transform(rollback_->plan().attribute_changes,
                           std::back_inserter(lines), LineOf);
  }
  return lines;
}

// Earlier releases did not see other changes, and so did not refuse because of
// them.
std::vector<std::string> UndoPlan::ChangesNeedingConsent() const {
  const checkpoint::Manifest& manifest = request_.manifest;
  std::map<std::string, bool> needs_consent;
  for (const checkpoint::JobFile& file : manifest.files()) {
    needs_consent[file.path()] = !file.is_memory();
  }
  for (const checkpoint::Stream& stream : manifest.streams()) {
    needs_consent[stream.path()] = false;
  }
  std::vector<std::string> lines;
  for (const auto& change :
       Undoes() ? rollback_->plan().changes : std::vector<undo::Finding>()) {
    const bool is_inside =
        IsInOrBelow(change.path, manifest.working_directory()) ||
        IsSavedWhole(change.path);
    if (needs_consent.try_emplace(change.path, is_inside).first->second) {
      lines.push_back(LineOf(change));
    }
  }
  return lines;
}

bool UndoPlan::UndoesAll() const {
  return Undoes() && accepted_.empty() && rollback_->plan().warnings.empty() &&
         rollback_->plan().shared.empty() && rollback_->displaced().empty();
}

bool UndoPlan::Restores(const std::string& path) const {
  return Undoes() && rollback_->Changes(path);
}

bool UndoPlan::Overrides(const std::string& path) const {
  const checkpoint::Manifest& manifest = request_.manifest;
  const bool is_only_for_a_loss =
      manifest.directory().is_copied() && !IsSavedWhole(path) &&
      !std::ranges::contains(manifest.open_paths(), path,
                             &checkpoint::OpenPath::path) &&
      !std::ranges::contains(manifest.streams(), path,
                             &checkpoint::Stream::path);
  return Undoes() && (is_only_for_a_loss || accepted_.contains(path) ||
                      (rollback_->plan().companions.contains(path) &&
                       !IsSavedWhole(path)) ||
                      rollback_->plan().shared.contains(path));
}

// Another program may write to a file between the plan and its execution.
Status UndoPlan::Execute(checkpoint::RollbackBackup& backup) {
  constexpr int kMaxAttempts = 5;
  for (int attempt = 1; Undoes(); ++attempt) {
    SSI_TRY(undo::DisplacedFiles(request_.store)
                .Add(rollback_->displaced(), request_.manifest.undo_segment()));
    Status done = rollback_->Execute(backup);
    if (done || done.error().code != ErrorCode::kRetry ||
        attempt == kMaxAttempts) {
      return done;
    }
    backup = checkpoint::RollbackBackup(request_.store);
    if (const auto again = Prepare(); !again) {
      return Fail(ErrorCode::kInvalid, "{}", again.error().reason);
    }
  }
  return {};
}

Result<std::optional<checkpoint::UndoState>> UndoPlan::Finish() const {
  if (Undoes()) {
    SSI_TRY(rollback_->Retire());
    return rollback_->NextState();
  }
  const undo::Segments segments(request_.store);
  if (!segments.Exist()) {
    return std::nullopt;
  }
  // Any newer checkpoint of format 4 is superseded.
  if (request_.manifest.undo_segment() == 0 &&
      request_.changed != ChangedFiles::kAsIs) {
    SSI_TRY(segments.Retire(undo::Segments::kBeforeAll, {"/"}));
  }
  return checkpoint::UndoState();
}

}  // namespace ssi
