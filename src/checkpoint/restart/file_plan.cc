#include "checkpoint/restart/file_plan.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/path_names.h"
#include "base/wording.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/open_paths.h"
#include "checkpoint/files/restore_programs.h"
#include "checkpoint/files/roll_back.h"
#include "checkpoint/restart/scratch.h"
#include "fs/shared/file_stat.h"

namespace ssi {
namespace {

using checkpoint::Difference;
using checkpoint::Manifest;

std::string Lines(const std::vector<std::string>& lines) {
  return fmt::format("\n  {}", fmt::join(lines, "\n  "));
}

// Lists the differences after `lines`.
std::string SomeLines(const std::vector<Difference>& differences,
                      std::vector<std::string> lines = {}) {
  for (const auto& difference : differences) {
    lines.push_back(Describe(difference));
  }
  return ListFiles(std::move(lines));
}

// Removes and returns the elements of `all` that satisfy `is_one`.
template <typename IsOne>
std::vector<Difference> Take(std::vector<Difference>& all, IsOne is_one) {
  auto rest = std::stable_partition(all.begin(), all.end(), is_one);
  std::vector<Difference> taken(std::make_move_iterator(all.begin()),
                                std::make_move_iterator(rest));
  all.erase(all.begin(), rest);
  return taken;
}

Status RefuseIfAny(const std::vector<Difference>& files,
                   std::string_view problem, std::string_view advice) {
  return files.empty() ? Status()
                       : Fail(ErrorCode::kInvalid, "{}:{}\n{}", problem,
                              SomeLines(files), advice);
}

bool HasNoCopy(const Difference& difference) {
  return !difference.can_be_undone;
}

// A rollback overrides the permissions of files that the user owns.
bool IsUnwritable(const Difference& difference) {
  const std::string path = difference.kind == Difference::Kind::kNew
                               ? DirectoryOf(difference.path)
                               : difference.path;
  const std::string existing = checkpoint::ExistingPartOf(path);
  const auto look = StatFile(existing);
  return !checkpoint::CanBeWritten(path) &&
         !(look && look->owner == ::geteuid());
}

// Returns the files that predate the checkpoint but were not in its
// directories. If the job moved them here, it will look for them at their old
// paths, which are unknown.
std::vector<Difference> MovedIn(const Manifest& manifest,
                                std::vector<Difference> differences) {
  constexpr std::int64_t kClockSkew = 1'000'000'000;
  std::set<std::uint64_t> known;
  for (const auto& file : manifest.files()) {
    known.insert(file.inode());
  }
  return Take(differences, [&](const Difference& one) {
    if (!manifest.knows_inputs() || one.kind != Difference::Kind::kNew) {
      return false;
    }
    const auto file = checkpoint::StatRegularFile(one.path);
    const std::int64_t born = checkpoint::BirthTime(one.path);
    std::error_code gone;
    return file && born != 0 &&
           born + kClockSkew < static_cast<std::int64_t>(manifest.taken_at()) &&
           !known.contains(file->inode) &&
           std::filesystem::hard_link_count(one.path, gone) == 1;
  });
}

// Another program may have reused the name, and a tmpfs can hold users' files.
bool IsOwnSharedMemory(const Difference& difference) {
  const auto now = checkpoint::StatRegularFile(difference.path);
  return DirectoryOf(difference.path) == "/dev/shm" &&
         (!now || now->inode == difference.inode_then);
}

// Removes from `differences` those that need no decision by the user.
void PlanAlwaysRestored(const Manifest& manifest, ChangedFiles changed,
                        const checkpoint::OtherWriters& others,
                        std::vector<Difference>& differences, FilePlan& plan) {
  std::vector<Difference> theirs;
  for (Difference& one : std::exchange(differences, {})) {
    const bool is_temporary =
        !manifest.temporary_directory().empty() &&
        IsInOrBelow(one.path, manifest.temporary_directory());
    const OutputAction output = ChooseOutputAction(manifest, one, others);
    const bool is_in_ram = one.is_memory && checkpoint::IsOnTmpfs(one.path);
    one.is_disposable = is_temporary || (is_in_ram && IsOwnSharedMemory(one));
    if (!is_temporary && output == OutputAction::kSettled) {
      continue;
    }
    if (!is_temporary && output == OutputAction::kNone &&
        others.AnyWritesTo(one.path)) {
      theirs.push_back(std::move(one));
    } else if (is_temporary || is_in_ram || output == OutputAction::kPutBack ||
               (one.is_memory && changed != ChangedFiles::kAsIs)) {
      plan.always_restored.push_back(std::move(one));
    } else {
      differences.push_back(std::move(one));
    }
  }
  if (!theirs.empty() && changed != ChangedFiles::kAsIs) {
    plan.notices.push_back(
        "other programs write to these files, so they are left unchanged:" +
        SomeLines(theirs));
  }
}

Status PlanRollback(const Manifest& manifest,
                    std::vector<Difference> differences, FilePlan& plan) {
  const auto lost = Take(differences, HasNoCopy);
  if (!plan.accepts_changes) {
    SSI_TRY(RefuseIfAny(
        lost, "the job may need files that cannot be rolled back",
        "Restore them with their timestamps (cp -p), or use --rollback --as-is "
        "to keep these as they are and roll back the others"));
    SSI_TRY(RefuseIfAny(
        MovedIn(manifest, differences),
        "files have been moved here from elsewhere",
        "Move them back, or set them aside with --rollback --as-is"));
  } else if (!lost.empty()) {
    plan.notices.push_back(
        "these files cannot be rolled back; the job continues anyway:" +
        SomeLines(lost));
  }
  for (const Difference& one : differences) {
    if (std::ranges::contains(manifest.watched_directories(), one.path) &&
        one.kind == Difference::Kind::kGone) {
      plan.notices.push_back(RecreatedNotice(one.path));
    }
  }
  plan.rolled_back = std::move(differences);
  return {};
}

Status PlanCopies(const Manifest& manifest, ChangedFiles changed,
                  const checkpoint::OtherWriters& others,
                  std::vector<Difference> differences, FilePlan& plan) {
  plan.accepts_changes = AcceptsChanges(changed);
  std::erase_if(differences, [&plan](const Difference& one) {
    return plan.undo->Overrides(one.path);
  });
  // Permissions alone never stop a restart.
  auto modes = Take(differences, [](const Difference& one) {
    return one.kind == Difference::Kind::kMode;
  });
  PlanAlwaysRestored(manifest, changed, others, differences, plan);
  const auto lost = Take(plan.always_restored, HasNoCopy);
  if (!plan.accepts_changes) {
    SSI_TRY(RefuseIfAny(lost,
                        "temporary files of the job were too large for its "
                        "checkpoint (--save-limit), and have changed since",
                        "--as-is continues with them as they are"));
  }
  if (changed == ChangedFiles::kRefuse) {
    const auto undone = plan.undo->ChangesNeedingConsent();
    if (!differences.empty() || !undone.empty()) {
      return Fail(ErrorCode::kInvalid,
                  "files have changed since the checkpoint:{}\n--rollback "
                  "restores them, --as-is continues with them",
                  SomeLines(differences, undone));
    }
  } else if (changed != ChangedFiles::kAsIs) {
    std::erase_if(modes, IsUnwritable);
    std::ranges::move(modes, std::back_inserter(differences));
    SSI_TRY(PlanRollback(manifest, std::move(differences), plan));
  }
  SSI_TRY(
      RefuseIfAny(Take(plan.rolled_back, IsUnwritable),
                  "no permission to roll back these files",
                  "Restart on a machine where their directories are writable"));
  return {};
}

std::set<std::string> UndonePaths(const Manifest& manifest,
                                  const UndoPlan& undo) {
  std::set<std::string> paths;
  const auto add = [&](const auto& entries) {
    for (const auto& entry : entries) {
      if (undo.Restores(entry.path())) {
        paths.insert(entry.path());
      }
    }
  };
  add(manifest.programs());
  add(manifest.open_paths());
  add(manifest.streams());
  return paths;
}

}  // namespace

std::string RecreatedNotice(const std::string& path) {
  return path + " was missing and has been recreated";
}

std::set<std::string> FilePlan::Restored() const {
  std::set<std::string> paths = undone;
  for (const auto* list : {&always_restored, &rolled_back}) {
    for (const Difference& one : *list) {
      paths.insert(one.path);
    }
  }
  return paths;
}

Planned<FilePlan> PlanFiles(const checkpoint::Store& store,
                            const Manifest& manifest, ChangedFiles changed,
                            const checkpoint::OtherWriters& others,
                            const std::optional<checkpoint::Graft>& scratch) {
  FilePlan plan;
  const auto real_path = [scratch](const std::string& path) {
    return scratch ? Rebased(path, scratch->path, scratch->source) : path;
  };
  SSI_ASSIGN(plan.undo, UndoPlan::Make({store.directory(), manifest, changed,
                                        others, real_path}));
  plan.undone = UndonePaths(manifest, *plan.undo);
  if (plan.undo->has_log()) {
    plan.own_outputs = plan.undo->own_outputs();
  }
  SSI_ASSIGN(auto differences, CompareFiles(store, manifest));
  std::erase_if(differences, [&plan](const Difference& one) {
    return plan.undo->Restores(one.path);
  });
  SSI_TRY(PlanCopies(manifest, changed, others, std::move(differences), plan));
  const auto restored = plan.Restored();
  auto reasons = ChangedData(store, manifest, restored, plan.accepts_changes);
  std::ranges::move(UnreachablePaths(manifest, restored),
                    std::back_inserter(reasons));
  if (!reasons.empty()) {
    return Fail(ErrorCode::kUnsupported, "the {} cannot resume here:{}",
                JobWord(), Lines(reasons));
  }
  return plan;
}

Status ApplyFilePlan(const FilePlan& plan, const checkpoint::Store& store,
                     unsigned number, const Manifest& manifest,
                     const checkpoint::OtherWriters& others,
                     const NoticePrinter& say) {
  checkpoint::RollbackBackup backup(store.directory());
  SSI_TRY(plan.undo->Execute(backup));
  auto undone = plan.undo->Changes();
  // Only now are all files back at the paths that the checkpoint knows.
  FilePlan rest = plan;
  if (!undone.empty()) {
    rest.always_restored.clear();
    SSI_ASSIGN(auto differences, CompareFiles(store, manifest));
    SSI_TRY(PlanCopies(manifest, ChangedFiles::kRollBackSome, others,
                       std::move(differences), rest));
  }
  std::vector<Difference> all = rest.always_restored;
  all.insert(all.end(), rest.rolled_back.begin(), rest.rolled_back.end());
  SSI_ASSIGN(const std::string aside,
             RollBack(store, number, manifest, all, backup));
  std::ranges::for_each(plan.undo->notices(), say);
  std::ranges::for_each(plan.notices, say);
  std::erase_if(all, [](const Difference& one) { return one.is_disposable; });
  if (!undone.empty() || !rest.rolled_back.empty() || !aside.empty()) {
    say("files were rolled back to the checkpoint" +
        (aside.empty() ? "" : "; the replaced versions are in " + aside));
    std::ranges::transform(all, std::back_inserter(undone),
                           [](const Difference& one) { return Describe(one); });
    for (const std::string& line : FirstFiles(std::move(undone))) {
      say("  " + line);
    }
  }
  SSI_ASSIGN(const auto made, RecreateOpenPaths(manifest));
  for (const std::string& path : made) {
    say(RecreatedNotice(path));
  }
  return {};
}

}  // namespace ssi
