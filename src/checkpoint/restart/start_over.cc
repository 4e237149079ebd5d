#include "checkpoint/restart/start_over.h"

#include <algorithm>
#include <filesystem>
#include <ranges>

#include "checkpoint/files/task_files.h"
#include "checkpoint/restart/task_plan.h"
#include "checkpoint/store/checkpoint_zero.h"
#include "checkpoint/undo/log/change_note.h"

namespace ssi {

namespace {

// Newest first. One that cannot be read is empty.
Result<std::vector<checkpoint::Manifest>> SharedManifestsIn(
    const std::string& directory) {
  SSI_ASSIGN(const auto store, checkpoint::Store::OpenToWrite(directory));
  SSI_ASSIGN(const auto numbers, store.Numbers());
  std::vector<checkpoint::Manifest> manifests;
  for (const unsigned number : numbers | std::views::reverse) {
    manifests.push_back(
        SharedPartOf(store.Read(number).value_or(checkpoint::Manifest())));
  }
  manifests.push_back(checkpoint::ReadCheckpointZero(directory).value_or(
      checkpoint::Manifest()));
  return manifests;
}

Status UndoChanges(UndoPlan& undo, const std::string& directory,
                   const NoticePrinter& say) {
  checkpoint::RollbackBackup backup(directory);
  SSI_TRY(undo.Execute(backup));
  std::ranges::for_each(undo.notices(), say);
  if (const auto changes = undo.Changes(); !changes.empty()) {
    say("these changes were undone:" + ListFiles(changes));
  }
  return {};
}

UndoPlan::Request RequestForZero(const std::string& directory,
                                 const checkpoint::Manifest& zero,
                                 ChangedFiles changed,
                                 const std::vector<std::string>& logs,
                                 const checkpoint::OtherWriters& others) {
  UndoPlan::Request request{directory, zero, changed, others, std::identity()};
  for (const std::string& log : logs) {
    std::error_code unused;
    request.dispensable.insert(std::filesystem::weakly_canonical(log, unused));
  }
  return request;
}

}  // namespace

Status UndoUnlessSeen(const std::string& directory,
                      const std::vector<std::string>& logs,
                      const checkpoint::OtherWriters& others,
                      const NoticePrinter& say) {
  SSI_ASSIGN(const auto zero, checkpoint::ReadCheckpointZero(directory));
  const auto undo = UndoPlan::Make(RequestForZero(
      directory, zero, ChangedFiles::kRollBackExactly, logs, others));
  if (!undo) {
    return Fail(ErrorCode::kDenied, "{}", undo.error().reason);
  }
  if ((*undo)->IsKnownOutside()) {
    return Fail(ErrorCode::kDenied,
                "a server or another program may know of them:{}",
                ListFiles((*undo)->Changes()));
  }
  SSI_TRY(UndoChanges(**undo, directory, say));
  return ClearOwnPaths(zero.task(), directory);
}

Planned<ResumedUndoLog> RollBackToZero(const std::string& directory,
                                       ChangedFiles changed,
                                       const std::vector<std::string>& logs,
                                       const checkpoint::OtherWriters& others,
                                       const NoticePrinter& say) {
  const auto zero = checkpoint::ReadCheckpointZero(directory);
  if (!zero) {
    return std::unexpected(RefusalForStoredData(zero.error()));
  }
  SSI_ASSIGN(const auto undo, UndoPlan::Make(RequestForZero(
                                  directory, *zero, changed, logs, others)));
  SSI_TRY(UndoChanges(*undo, directory, say));
  SSI_TRY(ClearOwnPaths(zero->task(), directory));
  SSI_ASSIGN(const auto state, undo->Finish());
  return ResumedUndoLog{state.value_or(checkpoint::UndoState()), *zero, ""};
}

Status PrepareToStartOver(const std::string& directory,
                          const checkpoint::OtherWriters& others,
                          const NoticePrinter& say) {
  using enum undo::ChangeNote::Level;
  const auto note = undo::ChangeNote::Read(directory);
  if (!note) {
    return Fail(ErrorCode::kDenied, "its changes to files are not known");
  }
  if (note->level == kHarmless) {
    return {};
  }
  SSI_ASSIGN(const auto manifests, SharedManifestsIn(directory));
  for (const checkpoint::Manifest& shared : manifests) {
    if (note->level == kLasting || shared.undo_segment() == 0 ||
        shared.undo_segment() > note->segment) {
      continue;
    }
    const auto undo =
        UndoPlan::Make({directory, shared, ChangedFiles::kRollBackExactly,
                        others, std::identity()});
    if (undo && (*undo)->UndoesAll()) {
      return UndoChanges(**undo, directory, say);
    }
  }
  return Fail(ErrorCode::kDenied, "{}", note->reason);
}

}  // namespace ssi
