#include "restart/start_over.h"

#include <ranges>

#include "restart/task_plan.h"
#include "undo/log/change_note.h"

namespace ssi {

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
  SSI_ASSIGN(const auto store, checkpoint::Store::OpenToRead(directory));
  SSI_ASSIGN(const auto numbers, store.Numbers());
  for (const unsigned number : numbers | std::views::reverse) {
    const checkpoint::Manifest shared =
        SharedPartOf(store.Read(number).value_or(checkpoint::Manifest()));
    if (note->level == kLasting || shared.undo_segment() == 0 ||
        shared.undo_segment() > note->segment) {
      continue;
    }
    const auto undo =
        UndoPlan::Make({directory, shared, ChangedFiles::kRollBackExactly,
                        others, std::identity()});
    if (undo && (*undo)->UndoesAll()) {
      checkpoint::RollbackBackup backup(directory);
      SSI_TRY((*undo)->Execute(backup));
      if (const auto changes = (*undo)->Changes(); !changes.empty()) {
        say("these changes were undone:" + ListFiles(changes));
      }
      return {};
    }
  }
  return Fail(ErrorCode::kDenied, "{}", note->reason);
}

}  // namespace ssi
