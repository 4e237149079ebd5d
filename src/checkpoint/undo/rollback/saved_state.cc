#include "checkpoint/undo/rollback/saved_state.h"

#include "checkpoint/undo/log/checksums.h"

namespace ssi::undo {

namespace {

bool IsIntact(const SavedPiece& piece) {
  if (piece.side_file.empty()) {
    return true;
  }
  // The checkpoint directory may have been copied without its times.
  FileInfo version = piece.side_info;
  const auto now = ReadInfo(piece.side_file);
  if (now && !IsSameInode(*now, version)) {
    version.clear_modified_at();
  }
  return now && HasVersion(piece.side_file, *now, version) &&
         MatchesChecksums(piece.side_file, piece.side_checksums);
}

}  // namespace

bool HasIntactRemains(const Node& node, const Sighting& now) {
  Extents saved;
  std::ranges::transform(node.pieces, std::back_inserter(saved),
                         &SavedPiece::extent);
  return MatchesChecksums(now.path, node.checksums, std::move(saved));
}

std::string WhyUnrestorable(const Node& node, bool has_remains) {
  if (!node.loss.empty()) {
    return "is incomplete in the undo log: " + node.loss;
  }
  const bool needs_kept = !has_remains && !node.HasAllContents();
  if (needs_kept && !node.kept) {
    return "is gone, and the undo log has no copy of it";
  }
  // An interrupted rollback may have begun to rewrite the kept file.
  const bool has_kept =
      !needs_kept ||
      (node.contents.IsChanged() ? ReadInfo(node.kept->side_file).has_value()
                                 : IsIntact(*node.kept));
  return has_kept && std::ranges::all_of(node.pieces, IsIntact)
             ? ""
             : "has a damaged or missing copy in the undo log";
}

bool HasOtherAttributes(const Node& node, const Sighting& now) {
  const auto& saved = node.attributes;
  return (saved.contains(Record::MODE) &&
          (now.info.mode() != node.info.mode() ||
           now.info.group() != node.info.group())) ||
         (saved.contains(Record::TIME) &&
          now.info.modified_at() != node.info.modified_at()) ||
         (saved.contains(Record::XATTRS) &&
          ReadXattrs(now.path) != node.xattrs);
}

}  // namespace ssi::undo
