#include "relay/undo_plan.h"

#include <fmt/ranges.h>

#include "checkpoint/files/working_directory.h"
#include "fs/same_file.h"

namespace ssi {

namespace {

std::string LineOf(const undo::Finding& finding) {
  return finding.path + " " + finding.text;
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

Result<std::shared_ptr<UndoPlan>> UndoPlan::Make(Request request) {
  std::shared_ptr<UndoPlan> plan(new UndoPlan(std::move(request)));
  SSI_TRY(plan->request_.manifest.undo_segment() != 0 ? plan->Prepare()
                                                      : Status());
  return plan;
}

Status UndoPlan::Prepare() {
  notices_.clear();
  auto prepared = undo::Rollback::Prepare(
      request_.store, request_.manifest, request_.real_path,
      [this](const std::string& path) {
        return request_.others.NonAncestorsWriteTo(path);
      });
  if (!prepared) {
    const std::string problem =
        "the undo log cannot be used: " + prepared.error().message;
    if (prepared.error().code == ErrorCode::kGone &&
        request_.manifest.settings().replicas() > 0) {
      notices_.emplace_back(
          "a replica has no undo log: only the job's open files, working "
          "directory and --save directories are checked");
    } else if (AcceptsChanges(request_.changed) && !has_log()) {
      notices_.push_back(problem + "; the job continues anyway");
    } else {
      return Fail(ErrorCode::kInvalid,
                  "{}\nThe job's files may not match the checkpoint. "
                  "--as-is continues with them as they are",
                  problem);
    }
    return {};
  }
  rollback_.emplace(*std::move(prepared));
  if (!Undoes()) {
    return {};
  }
  const undo::Plan& plan = rollback_->plan();
  std::ranges::transform(plan.warnings, std::back_inserter(notices_), LineOf);
  notices_ = FirstFiles(std::move(notices_));
  SSI_TRY(CheckProblems(
      plan.conflicts, "a rollback would undo the changes of other programs",
      "Move these files away if those changes do not matter"));
  std::vector<undo::Finding> losses = plan.losses;
  if (const std::string lost = LostWithWorkingDirectory(request_.manifest);
      !lost.empty() && !Restores(lost)) {
    losses.push_back({lost, "is gone, with the rest of the working directory"});
  }
  return CheckProblems(losses,
                       "the job may need files that cannot be rolled back",
                       "Restore them with their timestamps (cp -p)");
}

Status UndoPlan::CheckProblems(const std::vector<undo::Finding>& problems,
                               std::string_view heading,
                               std::string_view advice) {
  std::vector<std::string> lines;
  for (const undo::Finding& problem : problems) {
    if (!IsSavedWhole(problem.path)) {
      lines.push_back(LineOf(problem));
      accepted_.insert(problem.path);
    }
  }
  if (lines.empty()) {
    return {};
  }
  if (!AcceptsChanges(request_.changed)) {
    return Fail(ErrorCode::kInvalid,
                "{}:{}\n{}, or use --rollback --as-is to keep these as they "
                "are and roll back the others",
                heading, ListFiles(lines), advice);
  }
  notices_.push_back(
      "these files cannot be rolled back; the job continues anyway:" +
      ListFiles(lines));
  return {};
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

bool UndoPlan::Restores(const std::string& path) const {
  return Undoes() && rollback_->Changes(path);
}

bool UndoPlan::Overrides(const std::string& path) const {
  const checkpoint::Manifest& manifest = request_.manifest;
  const bool is_only_for_a_loss =
      manifest.directory().is_copied() && !IsSavedWhole(path) &&
      std::ranges::count(manifest.open_paths(), path,
                         &checkpoint::OpenPath::path) == 0 &&
      std::ranges::count(manifest.streams(), path, &checkpoint::Stream::path) ==
          0;
  return Undoes() && (is_only_for_a_loss || accepted_.contains(path) ||
                      (rollback_->plan().companions.contains(path) &&
                       !IsSavedWhole(path)) ||
                      rollback_->plan().shared.contains(path));
}

// Another program may write to a file between the plan and its execution.
Status UndoPlan::Execute(checkpoint::RollbackBackup& backup) {
  constexpr int kMaxAttempts = 5;
  for (int attempt = 1; Undoes(); ++attempt) {
    Status done = rollback_->Execute(backup);
    if (done || done.error().code != ErrorCode::kRetry ||
        attempt == kMaxAttempts) {
      return done;
    }
    backup = checkpoint::RollbackBackup(request_.store);
    SSI_TRY(Prepare());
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
