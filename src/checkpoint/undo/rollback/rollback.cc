#include "checkpoint/undo/rollback/rollback.h"

#include <unistd.h>

#include "base/path_names.h"
#include "base/wording.h"
#include "checkpoint/undo/record/pending_repeats.h"
#include "checkpoint/undo/rollback/execute.h"
#include "checkpoint/undo/rollback/known_outside.h"
#include "checkpoint/undo/rollback/restore_file.h"

namespace ssi::undo {

namespace {

Surroundings SurroundingsOf(const checkpoint::Manifest& manifest) {
  Surroundings around;
  around.working_directory = manifest.working_directory();
  for (const checkpoint::Stream& stream : manifest.streams()) {
    if (stream.fd() != STDIN_FILENO) {
      around.streams.insert(stream.path());
    }
  }
  for (const checkpoint::JobFile& file : manifest.files()) {
    if (file.copy() == checkpoint::JobFile::SAVED) {
      around.copied.insert(file.path());
    }
    if (file.is_memory()) {
      around.mapped.insert(file.path());
    }
  }
  for (const checkpoint::OpenPath& open : manifest.open_paths()) {
    around.open.insert(open.path());
  }
  return around;
}

bool IsUndoingOther(const Chain& chain, unsigned first) {
  return std::ranges::any_of(chain.segments, [first](const Segment& segment) {
    return segment.start.undoing_from() != 0 &&
           segment.start.undoing_from() != first;
  });
}

bool HasUndoneTooMuch(const Chain& chain, const Surroundings& around) {
  return !std::ranges::all_of(
      chain.undone_paths, [&around](const std::string& path) {
        return around.copied.contains(path) || around.streams.contains(path);
      });
}

// Older segments know the file by its former inode. And until the job is
// recorded again, the log must still show whether others change what it has
// open.
void AddLastingRecords(const Entry& entry, const Plan& plan,
                       const std::set<std::string>& open_files,
                       std::vector<Record>& records) {
  const Node& node = *entry.original;
  const std::string path = OriginalPath(entry);
  const bool is_open = open_files.contains(path) && node.first_open_flags;
  auto now = ReadInfo(path);
  if (!now || (!is_open && !node.was_renewed &&
               IsSameInode(node.inodes.front(), *now))) {
    return;
  }
  now->set_is_on_network(node.info.is_on_network());
  const auto add = [&](Record::Kind kind, std::uint64_t flags) {
    Record& record = records.emplace_back(MakeRecord(kind, node.id, path));
    *record.mutable_info() = *now;
    record.set_flags(flags);
  };
  const bool is_left =
      plan.shared.contains(path) || plan.companions.contains(path);
  add(is_left ? Record::FOUND : Record::RENEWED, 0);
  if (is_left) {
    add(Record::FOREIGN, 0);
  }
  if (is_open) {
    add(Record::OPENED, *node.first_open_flags);
  }
  if (is_open && node.is_locked) {
    add(Record::LOCKED, node.held_lock ? 1 : 0);
  }
}

// The checkpoint skips a file that still equals its copy. To an older segment,
// that file's new time would look like another program's change.
void RestoreTimesOfCopied(const Plan& plan) {
  for (const auto& [path, node] : plan.left_to_checkpoint) {
    const auto now = ReadInfo(path);
    if (now && IsSameInode(*now, node->inodes.back()) &&
        now->size() == node->info.size() &&
        now->modified_at() != node->info.modified_at() &&
        !plan.companions.contains(path)) {
      (void)RestoreAttributes(*node, path, {Record::TIME});
    }
  }
}

}  // namespace

bool IsSuperseded(const std::string& store,
                  const checkpoint::Manifest& manifest) {
  if (manifest.undo_segment() == 0) {
    return false;
  }
  const auto chain = Segments(store).ChainFrom(manifest.undo_segment());
  return chain && (IsUndoingOther(*chain, manifest.undo_segment()) ||
                   HasUndoneTooMuch(*chain, SurroundingsOf(manifest)));
}

Result<Rollback> Rollback::Prepare(
    const std::string& store, const checkpoint::Manifest& manifest,
    const RealPath& real_path,
    std::function<bool(const std::string&)> is_in_use) {
  Surroundings around = SurroundingsOf(manifest);
  around.is_in_use = std::move(is_in_use);
  Segments segments(store);
  SSI_ASSIGN(const Chain chain, segments.ChainFrom(manifest.undo_segment()));
  if (IsUndoingOther(chain, manifest.undo_segment()) ||
      HasUndoneTooMuch(chain, around)) {
    return Fail(
        ErrorCode::kInvalid,
        "the files have since been rolled back, at least in part, to another "
        "checkpoint{}",
        GetTypedCommand() == TypedCommand::kSsirun
            ? fmt::format("; `--restart {}` resumes from that one", store)
            : "");
  }
  SSI_ASSIGN(auto history, ReadHistory(chain, real_path));
  SSI_ASSIGN(Plan plan, MakePlan(std::move(history), around));
  return Rollback(std::move(segments), manifest, std::move(plan));
}

Rollback::Rollback(Segments segments, const checkpoint::Manifest& manifest,
                   Plan plan)
    : segments_(std::move(segments)),
      first_(manifest.undo_segment()),
      plan_(std::move(plan)) {
  for (const checkpoint::OpenPath& open : manifest.open_paths()) {
    open_files_.insert(open.path());
  }
  for (const Finding& change : plan_.changes) {
    changed_paths_.insert(change.path);
  }
  displaced_ = FindKnownOutside(plan_, open_files_);
}

bool Rollback::Changes(std::string path) const {
  while (path.starts_with('/') && path.size() > 1 &&
         !changed_paths_.contains(path)) {
    path = DirectoryOf(path);
  }
  return changed_paths_.contains(path);
}

checkpoint::UndoState Rollback::NextState() const {
  checkpoint::UndoState state;
  std::set<std::string> seen;
  for (const Epoch& epoch : plan_.history->epochs()) {
    // Any other segment's state is a part of what precedes it.
    if (const SegmentStart& start = epoch.segment.start;
        seen.empty() || start.undone_from() != 0) {
      seen.insert(start.state());
    }
  }
  for (const std::string& part : seen) {
    state.MergeFromString(part);
  }
  for (const auto& [path, own] : plan_.repeats) {
    AddRepeat(path, own, state);
  }
  return state;
}

Status Rollback::Execute(checkpoint::RollbackBackup& backup) const {
  return plan_.changes.empty() && plan_.attribute_changes.empty()
             ? Status()
             : undo::Execute(plan_, segments_, first_, backup);
}

Status Rollback::Retire() const {
  RestoreTimesOfCopied(plan_);
  std::set<std::string> paths;
  std::vector<Record> records;
  for (const Entry& entry : plan_.history->entries()) {
    const Node* node = entry.original;
    if (node != nullptr && node->origin == Node::Origin::kFound) {
      AddLastingRecords(entry, plan_, open_files_, records);
    }
    if (entry.use != Entry::Use::kUnchanged ||
        (node != nullptr && (node->contents.IsChanged() || node->was_restored ||
                             !node->attributes.empty()))) {
      paths.insert(OriginalPath(entry));
    }
  }
  const Status retired =
      segments_.Retire(first_, paths, NextState().SerializeAsString(), records);
  // A full disk need not stop a job that has changed nothing.
  return paths.empty() ? Status() : retired;
}

}  // namespace ssi::undo
