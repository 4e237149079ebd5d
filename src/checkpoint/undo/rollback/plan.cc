#include "checkpoint/undo/rollback/plan.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/path_names.h"
#include "base/this_machine.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/undo/rollback/ownership.h"
#include "checkpoint/undo/rollback/restore_file.h"
#include "checkpoint/undo/rollback/saved_state.h"

namespace ssi::undo {

namespace {

constexpr const char* kByOthers = "was changed by another program too";

std::string DatabaseOf(const std::string& path) {
  const bool is_companion = path.ends_with("-wal") || path.ends_with("-shm") ||
                            path.ends_with("-journal");
  return is_companion ? path.substr(0, path.rfind('-')) : path;
}

bool HasChangedNames(const Node& node) {
  return std::ranges::any_of(node.entries, [](const Entry* entry) {
    return entry->use != Entry::Use::kUnchanged;
  });
}

// `paths` are as of the checkpoint. A renamed directory may have brought
// another file to one of them.
bool IsAmong(const std::set<std::string>& paths, const Sighting& now) {
  return paths.contains(now.path) &&
         (now.entry == nullptr || OriginalPath(*now.entry) == now.path);
}

// A rollback overrides the permissions of what the user owns.
bool MayChange(const std::string& path) {
  const std::string existing = checkpoint::ExistingPartOf(path);
  return ::access(existing.c_str(), W_OK) == 0 ||
         (errno == EACCES &&
          ReadInfo(existing).value_or(FileInfo()).owner() == ::geteuid());
}

class Planner {
 public:
  Planner(Plan& plan, const Surroundings& around)
      : plan_(plan), around_(around) {}

  void Run() {
    for (const Node& node : plan_.history->nodes()) {
      plan_.actions.push_back(
          node.origin == Node::Origin::kPassed ? kNames : Choose(node));
    }
    for (const Entry& entry : plan_.history->entries()) {
      CheckEntry(entry);
    }
    LeaveDatabasesWhole();
    while (LeaveBlocked()) {
    }
    AcceptContestedCaches();
    for (const Sighting& now : plan_.survey.all()) {
      if (now.node != nullptr && plan_.ActionOf(*now.node) == kDiscard &&
          now.entry->original == nullptr) {
        plan_.changes.push_back({now.path, "is new"});
      }
    }
    for (const Node& node : plan_.history->nodes()) {
      if (node.origin == Node::Origin::kFound &&
          plan_.ActionOf(node) != kLeave) {
        Describe(node);
      }
    }
    std::ranges::stable_sort(plan_.changes, {}, &Finding::path);
  }

 private:
  using enum Plan::Action;

  [[nodiscard]] std::string PathOf(const Node& node) const {
    const Sighting* now = plan_.survey.Of(node);
    return now != nullptr ? now->path : OriginalPath(*node.entries.front());
  }

  // What the job has left on another machine's disk is out of reach, and need
  // not matter.
  Plan::Action Refuse(std::vector<Finding>& list, const Node& node,
                      const std::string& text) {
    const std::string path = PathOf(node);
    const Sighting* now = plan_.survey.Of(node);
    const bool is_out_of_reach =
        node.epoch != nullptr && !node.info.is_on_network() &&
        (now == nullptr || now->is_copy) &&
        !IsInOrBelow(path, around_.working_directory) &&
        (node.epoch->segment.start.host() != HostName() ||
         HasLostDirectory(node));
    if (is_out_of_reach) {
      plan_.warnings.push_back(
          {path,
           fmt::format("was on a local disk of {}, and is not rolled back",
                       node.epoch->segment.start.host())});
    } else {
      list.push_back({path, text});
    }
    return kLeave;
  }

  [[nodiscard]] bool HasLostDirectory(const Node& node) const {
    const Node& directory = *node.entries.front()->directory;
    return directory.origin == Node::Origin::kPassed &&
           plan_.survey.Of(directory) == nullptr;
  }

  Plan::Action Choose(const Node& node) {
    const Sighting* now = plan_.survey.Of(node);
    const bool is_new = node.origin == Node::Origin::kCreated;
    // The user has sent the output of an earlier restart there.
    if (node.is_stream &&
        !around_.streams.contains(OriginalPath(*node.entries.front()))) {
      return kLeave;
    }
    if (node.has_foreign_past && (now != nullptr || node.was_removed)) {
      plan_.shared.insert(OriginalPath(*node.entries.front()));
    }
    if (now == nullptr) {
      return is_new ? kDiscard : ChooseForMissing(node);
    }
    if (!S_ISREG(now->info.mode())) {
      return !is_new                        ? kNames
             : around_.is_in_use(now->path) ? kLeave
                                            : kDiscard;
    }
    if (!is_new && now->is_copy &&
        HasVersion(now->path, now->info, node.info)) {
      return kNames;
    }
    if (!is_new && !node.contents.is_rewritten &&
        IsAmong(around_.streams, *now) && !HasChangedNames(node)) {
      plan_.own_outputs[now->path] = JudgeOwnership(node, *now).appended;
      return kNames;
    }
    const Plan::Action action = IsAppendOnly(node)
                                    ? ChooseForAppended(node, *now)
                                    : ChooseForWritten(node, *now);
    return (action == kTruncate || action == kRewrite) &&
                   !HasIntactRemains(node, *now)
               ? Refuse(plan_.conflicts, node, kByOthers)
               : action;
  }

  Plan::Action ChooseForMissing(const Node& node) {
    const std::string path = PathOf(node);
    const bool has_place =
        std::ranges::contains(node.entries, &node, &Entry::original);
    if (!has_place || S_ISSOCK(node.info.mode()) ||
        (!HasChangedNames(node) &&
         (!node.contents.IsChanged() || around_.copied.contains(path) ||
          around_.streams.contains(path)))) {
      return kLeave;
    }
    // Their version is gone too, so only the log's copy matters.
    if (node.contents.has_foreign_changes && !node.HasAllContents()) {
      return Refuse(plan_.losses, node,
                    "is gone, and the undo log has no copy of it");
    }
    const std::string why =
        S_ISREG(node.info.mode()) ? WhyUnrestorable(node, /*has_remains=*/false)
        : S_ISDIR(node.info.mode()) && !node.was_removed ? "is gone"
                                                         : "";
    if (!why.empty()) {
      return Refuse(plan_.losses, node, why);
    }
    if (!checkpoint::CanRestorePermissions(
            PermissionsOf(node),
            checkpoint::ExistingPartOf(DirectoryOf(path)))) {
      return Refuse(plan_.losses, node,
                    "would come back without its group or its ACL");
    }
    if (node.links > 0 && node.info.links() > 1) {
      plan_.warnings.push_back(
          {path,
           "is restored as a copy, since its other hard links were not found"});
    }
    return kRecreate;
  }

  Plan::Action ChooseForAppended(const Node& node, const Sighting& now) {
    const bool is_new = node.origin == Node::Origin::kCreated;
    const Ownership ownership = JudgeOwnership(node, now);
    if (ownership.kind == Ownership::Kind::kChangedByOthers) {
      return now.info.size() < node.info.size() &&
                     IsAmong(around_.copied, now) &&
                     !node.contents.has_foreign_changes
                 ? kNames
                 : Refuse(plan_.conflicts, node, kByOthers);
    }
    // Without a copy, only the time shows an edit of the older part. But
    // Slurm's remarks come and go in a job's log.
    if (const auto& version = node.contents.version;
        !is_new && !plan_.history->IsLog(now.path) && version &&
        version->size() == now.info.size() && !node.epoch->may_have_crashed &&
        !node.contents.has_foreign_changes && !HasLastVersion(node, now)) {
      return node.HasAllContents() ? kRewrite
                                   : Refuse(plan_.conflicts, node, kByOthers);
    }
    if (ownership.kind == Ownership::Kind::kOwn &&
        !around_.is_in_use(now.path)) {
      return is_new                               ? kDiscard
             : now.info.size() > node.info.size() ? kTruncate
                                                  : kNames;
    }
    const std::string path =
        is_new ? now.path : OriginalPath(*node.entries.front());
    plan_.shared.insert(path);
    if (!ownership.appended.written.empty()) {
      plan_.repeats[path] = ownership.appended.written;
      plan_.warnings.push_back(
          {path,
           "is not truncated, since other programs write to it; "
           "lines that the job repeats exactly are omitted"});
    }
    if (ownership.appended.is_partial) {
      return Refuse(plan_.conflicts, node,
                    "has lines of other programs, and the record of the job's "
                    "own is incomplete");
    }
    return is_new ? kLeave : kNames;
  }

  // An output or a mapping that the job had from the checkpoint to its end goes
  // back to the checkpoint's copy, whatever has happened to it since.
  [[nodiscard]] bool IsLeftToCheckpoint(const Node& node,
                                        const Sighting& now) const {
    return node.origin == Node::Origin::kFound &&
           IsAmong(around_.copied, now) && !HasChangedNames(node) &&
           node.attributes.empty() && !node.has_foreign_past &&
           (now.info.size() == 0 ||
            (!node.is_locked && !node.contents.has_foreign_changes &&
             node.open_flags &&
             ((*node.open_flags & O_ACCMODE) == O_WRONLY ||
              IsAmong(around_.mapped, now))));
  }

  Plan::Action ChooseForWritten(const Node& node, const Sighting& now) {
    const bool is_new = node.origin == Node::Origin::kCreated;
    if (IsLeftToCheckpoint(node, now)) {
      if (node.contents.IsChanged()) {
        plan_.left_to_checkpoint[OriginalPath(*node.entries.front())] = &node;
      }
      return kNames;
    }
    const bool is_own = (IsAmong(around_.streams, now) && !now.is_copy) ||
                        JudgeOwnership(node, now).kind == Ownership::Kind::kOwn;

    if (!node.contents.is_rewritten) {
      // The job expects changes in a file that it has closed, or locks for each
      // use.
      // One while it was open may be the job's own, as after mprotect(2).
      const bool was_closed_by_its_end =
          node.is_settled_since_open &&
          !around_.open.contains(OriginalPath(*node.entries.front()));
      const bool was_closed =
          (!node.open_flags || was_closed_by_its_end) &&
          (!node.contents.has_foreign_changes || node.is_locked ||
           (node.first_open_flags.value_or(0) & O_ACCMODE) != O_RDWR);
      if (is_own || was_closed || (node.is_locked && !node.held_lock) ||
          around_.is_in_use(now.path) || HasSavedContents(node, now.path)) {
        if (!is_own) {
          plan_.shared.insert(now.path);
        }
        return kNames;
      }
      return Refuse(plan_.conflicts, node,
                    "was changed by another program while the job had it open");
    }
    if (!is_own || around_.is_in_use(now.path)) {
      return ChooseForContested(node, now, is_own);
    }
    const std::string why =
        is_new ? "" : WhyUnrestorable(node, /*has_remains=*/true);
    return !why.empty() ? Refuse(plan_.losses, node, why)
           : is_new     ? kDiscard
                        : kRewrite;
  }

  Plan::Action ChooseForContested(const Node& node, const Sighting& now,
                                  bool is_own) {
    // A lock file or a stamp has no contents to disagree about.
    if (now.info.size() == 0 && node.info.size() == 0) {
      return kLeave;
    }
    if (node.origin == Node::Origin::kFound &&
        HasSavedContents(node, now.path)) {
      return kNames;
    }
    return Refuse(
        plan_.conflicts, node,
        is_own ? "is open for writing in another program" : kByOthers);
  }

  void CheckEntry(const Entry& entry) {
    const Sighting* now = plan_.survey.At(entry);
    const Node* node = now != nullptr ? now->node : nullptr;
    if (entry.use == Entry::Use::kContested && now != nullptr) {
      plan_.conflicts.push_back(
          {OriginalPath(entry), "was replaced by another program too"});
      for (const Node* named : entry.nodes) {
        plan_.actions[named->id] = kLeave;
      }
    } else if (node != nullptr && plan_.MustVacate(*now) &&
               !MayChange(DirectoryOf(now->path))) {
      plan_.actions[node->id] = Refuse(
          plan_.losses, *node, "is in a directory without write permission");
    } else if (plan_.MustRefill(entry) &&
               !MayChange(DirectoryOf(OriginalPath(entry)))) {
      plan_.actions[entry.original->id] =
          Refuse(plan_.losses, *entry.original,
                 "belongs in a directory without write permission");
    } else if (node != nullptr &&
               (plan_.ActionOf(*node) == kTruncate ||
                plan_.ActionOf(*node) == kRewrite) &&
               !MayChange(now->path)) {
      plan_.actions[node->id] =
          Refuse(plan_.losses, *node, "has no write permission");
    } else if (node != nullptr && plan_.ActionOf(*node) == kDiscard &&
               S_ISDIR(now->info.mode())) {
      CheckNewDirectory(*node, now->path);
    }
  }

  // It stays if it has entries that are not the job's.
  void CheckNewDirectory(const Node& node, const std::string& path) {
    for (const std::string& name :
         checkpoint::NamesIn(path).value_or(std::vector<std::string>())) {
      if (node.children.contains(name) || name == kPythonCache) {
        continue;
      }
      plan_.actions[node.id] = kLeave;
      if (node.epoch->may_have_crashed && node.epoch->bursts.contains(0)) {
        plan_.conflicts.push_back(
            {path + "/" + name,
             "may be the job's: the undo log is incomplete, since "
             "the machine failed while the job created many files"});
      }
    }
  }

  // SQLite's files match only each other, so all stay if one must.
  void LeaveDatabasesWhole() {
    std::set<std::string> databases;
    for (const Finding& conflict : plan_.conflicts) {
      databases.insert(DatabaseOf(conflict.path));
    }
    for (const Node& node : plan_.history->nodes()) {
      if (!databases.empty() && S_ISREG(node.info.mode()) &&
          databases.contains(DatabaseOf(PathOf(node)))) {
        plan_.actions[node.id] = kLeave;
        plan_.companions.insert(PathOf(node));
      }
    }
  }

  // What stays may be in the way of something else. Returns true if more stays
  // now.
  bool LeaveBlocked() {
    bool has_changed = false;
    for (const Entry& entry : plan_.history->entries()) {
      const Sighting* now = plan_.survey.At(entry);
      const bool stays = now != nullptr && !plan_.MustVacate(*now);
      Plan::Action& directory = plan_.actions[entry.directory->id];
      if (directory == kDiscard && (stays || plan_.MustRefill(entry))) {
        directory = kLeave;
        has_changed = true;
      }
      const bool has_no_directory =
          directory == kLeave &&
          entry.directory->origin == Node::Origin::kFound &&
          plan_.survey.Of(*entry.directory) == nullptr;
      if (plan_.MustRefill(entry) && (stays || has_no_directory)) {
        if (stays && !std::ranges::contains(plan_.conflicts, now->path,
                                            &Finding::path)) {
          plan_.conflicts.push_back({now->path, kByOthers});
        }
        plan_.actions[entry.original->id] = kLeave;
        has_changed = true;
      }
    }
    return has_changed;
  }

  // Programs expect others to replace and evict the entries of a cache.
  void AcceptContestedCaches() {
    const auto accept = [this](const Finding& finding) {
      const bool is_in_cache = plan_.history->IsInCache(finding.path);
      if (is_in_cache) {
        plan_.shared.insert(finding.path);
      }
      return is_in_cache;
    };
    std::erase_if(plan_.conflicts, accept);
    std::erase_if(plan_.losses, [&accept](const Finding& loss) {
      return !ReadInfo(loss.path) && accept(loss);
    });
    std::erase_if(plan_.warnings, [this](const Finding& warning) {
      return plan_.history->IsInCache(warning.path);
    });
  }

  void Describe(const Node& node) {
    const Sighting* now = plan_.survey.Of(node);
    const Plan::Action action = plan_.ActionOf(node);
    for (const Entry* entry : node.entries) {
      const Sighting* there = plan_.survey.At(*entry);
      const std::string path = OriginalPath(*entry);
      if (entry->original != &node) {
        if (there != nullptr && there->node == &node &&
            entry->original == nullptr) {
          plan_.changes.push_back({there->path, "is new"});
        }
      } else if (plan_.MustRefill(*entry)) {
        plan_.changes.push_back({path, now != nullptr && plan_.MustVacate(*now)
                                           ? "was renamed to " + now->path
                                       : there != nullptr ? "was replaced"
                                                          : "is gone"});
      } else if (action == kTruncate || action == kRewrite) {
        plan_.changes.push_back(
            {path,
             now->info.size() == node.info.size()
                 ? "was changed"
                 : fmt::format("was changed: {} bytes, {} at the checkpoint",
                               now->info.size(), node.info.size())});
      } else if (now != nullptr && HasOtherAttributes(node, *now)) {
        plan_.attribute_changes.push_back(
            {path, "has different permissions, times or attributes"});
      }
    }
  }

  Plan& plan_;
  const Surroundings& around_;
};

}  // namespace

bool Plan::MustVacate(const Sighting& now) const {
  return now.entry != nullptr && now.entry->use != Entry::Use::kUnchanged &&
         (now.node == nullptr ? now.entry->use == Entry::Use::kTemporary
                              : now.node != now.entry->original &&
                                    ActionOf(*now.node) != Action::kLeave);
}

bool Plan::MustRefill(const Entry& entry) const {
  const Node* node = entry.original;
  const Sighting* now = survey.At(entry);
  return node != nullptr && node->origin == Node::Origin::kFound &&
         (now == nullptr || now->node != node) &&
         ActionOf(*node) != Action::kLeave &&
         (HasChangedNames(*node) || ActionOf(*node) == Action::kRecreate);
}

Result<Plan> MakePlan(std::unique_ptr<History> history,
                      const Surroundings& around) {
  Plan plan;
  SSI_ASSIGN(plan.survey, Survey::Take(*history, around.working_directory));
  history->Finish([&plan](const Node& node) {
    const Sighting* now = plan.survey.Of(node);
    return now != nullptr ? &now->info : nullptr;
  });
  plan.history = std::move(history);
  Planner(plan, around).Run();
  plan.survey.RestoreModes();
  return plan;
}

}  // namespace ssi::undo
