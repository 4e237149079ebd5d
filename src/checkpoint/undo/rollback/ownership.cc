#include "checkpoint/undo/rollback/ownership.h"

#include <fcntl.h>

#include "checkpoint/undo/log/file_io.h"

namespace ssi::undo {

namespace {

bool IsInLostBurst(const Node& node) {
  return node.epoch->may_have_crashed &&
         node.epoch->bursts.contains(node.id_in_epoch);
}

// Checks the job's recorded appends against the file.
class AppendCheck {
 public:
  AppendCheck(const Node& node, const Sighting& now)
      : node_(node),
        now_(now),
        file_(Open(now.path, O_RDONLY | O_NONBLOCK).value_or(UniqueFd())),
        was_alone_(
            (IsInLostBurst(node) || !node.contents.has_foreign_changes) &&
            IsFromJobsTime(node, now.info)) {}

  Ownership Run() {
    using enum Ownership::Kind;
    const ContentHistory& contents = node_.contents;
    const std::uint64_t size = now_.info.size();
    bool is_intact = size >= contents.append_base;
    std::uint64_t end = contents.append_base;
    for (const SampledExtent& write : contents.appended) {
      // NFS clients overwrite each other's appends, and a crash loses some.
      is_intact &= Claim(write) || node_.epoch->may_have_crashed ||
                   (contents.has_foreign_changes && node_.info.is_on_network());
      end = std::max(end, write.extent.end());
    }
    ClaimUnconfirmed(Shifted(contents.unconfirmed));
    if (IsInLostBurst(node_) && end < size) {
      ClaimIfAlone({end, size - end});
    }
    own_.written = Clip(std::move(own_.written), contents.append_base, size);
    return {!is_intact ? kChangedByOthers
            : Covers(own_.written, contents.append_base, size)
                ? kOwn
                : kAppendedByOthers,
            own_};
  }

 private:
  static constexpr std::uint64_t kRange = 64 << 10;  // of searches near a write

  [[nodiscard]] std::string Read(const Extent& part) const {
    return ReadAt(file_, part, now_.path).value_or("");
  }

  // Another program may have appended just before the job's last write. A text
  // that occurs twice may be that program's, though.
  [[nodiscard]] SampledExtent Shifted(SampledExtent write) const {
    const std::uint64_t start =
        write.extent.offset - std::min(write.extent.offset, kRange);
    const std::string near =
        write.extent.length > 0 ? Read({start, 2 * kRange}) : "";
    const auto at = near.find(write.head.text());
    if (at != std::string::npos && at == near.rfind(write.head.text()) &&
        node_.contents.has_foreign_changes) {
      write.extent.offset = std::max(write.extent.offset, start + at);
    }
    return write;
  }

  // The job may have ended before this write. Its bytes prove nothing if other
  // programs write the same.
  void ClaimUnconfirmed(const SampledExtent& write) {
    const std::vector<std::uint64_t> copies = UnclaimedCopiesOf(write);
    if (copies.size() > 1 && copies.back() >= write.extent.offset &&
        !(was_alone_ && IsInLostBurst(node_))) {
      own_.is_partial = true;
    } else {
      Claim(write);
    }
  }

  // The offsets near `write` at which it, or a line like it, seems to begin.
  [[nodiscard]] std::vector<std::uint64_t> UnclaimedCopiesOf(
      const SampledExtent& write) const {
    std::vector<std::uint64_t> copies;
    if (write.head.size == 0) {
      return copies;
    }
    const auto [offset, length] = write.extent;
    const std::uint64_t start =
        std::max(offset - std::min(offset, kRange),
                 node_.has_foreign_past ? 0 : node_.contents.append_base);
    const std::string near = Read({start, 2 * kRange});
    const Extents own = Clip(own_.written, start, start + near.size());
    const std::string head = write.head.text();
    for (auto at = near.find(head); at != std::string::npos;
         at = near.find(head, at + 1)) {
      const Extent copy{start + at, length};
      if ((copy.offset == offset || at == 0 || near[at - 1] == '\n') &&
          !Covers(own, copy.offset, copy.offset + 1) &&
          Read({copy.end() - write.tail.size, write.tail.size}) ==
              write.tail.text()) {
        copies.push_back(copy.offset);
      }
    }
    return copies;
  }

  // Returns false if other bytes are in its place.
  bool Claim(const SampledExtent& write) {
    if (write.extent.length == 0 || write.extent.offset >= now_.info.size()) {
      return true;
    }
    const std::string head = Read({write.extent.offset, write.head.size});
    if (!write.head.text().starts_with(head)) {
      // A crash leaves zeros where data had not reached the disk.
      const bool is_hole = head.find_first_not_of('\0') == std::string::npos;
      if (is_hole) {
        ClaimIfAlone(write.extent);
      }
      return is_hole;
    }
    if (write.tail.size > 0 &&
        (!file_.valid() || head.size() < write.head.size ||
         Read({write.extent.end() - write.tail.size, write.tail.size}) ==
             write.tail.text())) {
      own_.written.push_back(write.extent);
    } else if (node_.epoch->may_have_crashed ||
               !node_.contents.has_foreign_changes) {
      ClaimIfAlone(write.extent);
    }
    return true;
  }

  void ClaimIfAlone(const Extent& extent) {
    if (was_alone_) {
      own_.written.push_back(extent);
    } else {
      own_.is_partial = true;
    }
  }

  const Node& node_;
  const Sighting& now_;
  UniqueFd file_;
  // Nobody else has written shortly before the job's end, nor since.
  bool was_alone_;
  OwnOutput own_;
};

// A rollback has ended at about the time when it truncated or removed the file,
// which was as in `before`. `seeming` is what its bytes suggest.
Ownership JudgeAfterTruncation(const Node& node, const FileInfo& before,
                               const FileInfo& now, Ownership seeming) {
  using enum Ownership::Kind;
  const std::uint64_t base = node.contents.append_base;
  const bool is_new = node.origin == Node::Origin::kCreated;
  if (is_new && !IsSameInode(before, now)) {
    return {kAppendedByOthers};
  }
  if (now.size() <= base || HasVersion("", now, before)) {
    return seeming;
  }
  const bool may_remain = before.size() > base &&
                          Covers(seeming.appended.written, base, before.size());
  return {kAppendedByOthers, {.written = {}, .is_partial = may_remain}};
}

// Whether a crash explains that the file is not as the log last saw it.
bool IsExplainedByCrash(const Node& node, const FileInfo& now) {
  const bool in_burst =
      IsInLostBurst(node) ||
      (node.origin == Node::Origin::kCreated && !node.epoch->bursts.empty());
  return node.epoch->may_have_crashed &&
         (in_burst || !node.info.is_on_network()) && IsFromJobsTime(node, now);
}

bool IsAsLeft(const Node& node, const Sighting& now) {
  switch (node.contents.phase) {
    case ContentHistory::Phase::kExposed:
      return !now.is_copy;
    case ContentHistory::Phase::kWriting:
      return !now.is_copy &&
             (!node.is_locked || IsFromJobsTime(node, now.info));
    case ContentHistory::Phase::kSettled:
      break;
  }
  return (node.contents.version
              ? HasLastVersion(node, now)
              : AppendCheck(node, now).Run().kind == Ownership::Kind::kOwn) ||
         IsExplainedByCrash(node, now.info);
}

}  // namespace

bool HasLastVersion(const Node& node, const Sighting& now) {
  const auto& version = node.contents.version;
  return (version && HasVersion(now.path, now.info, *version)) ||
         (node.attributes.contains(Record::TIME) &&
          !node.contents.IsChanged() &&
          HasVersion(now.path, now.info, node.info));
}

bool IsAppendOnly(const Node& node) {
  const ContentHistory& contents = node.contents;
  // `touch log` or `: >log` before the first append leaves nothing to restore.
  const bool began_empty =
      contents.phase == ContentHistory::Phase::kSettled &&
      contents.append_base == 0 &&
      (node.origin == Node::Origin::kCreated || node.info.size() == 0);
  const bool appends = !contents.appended.empty() ||
                       contents.unconfirmed.extent.length > 0 ||
                       (node.open_flags.value_or(0) & O_APPEND) != 0;
  return contents.is_rewritten
             ? began_empty && appends
             : appends || node.origin == Node::Origin::kCreated;
}

Ownership JudgeOwnership(const Node& node, const Sighting& now) {
  if (IsAppendOnly(node)) {
    const Ownership seeming = AppendCheck(node, now).Run();
    const auto& before = node.contents.truncated_from;
    return before ? JudgeAfterTruncation(node, *before, now.info, seeming)
                  : seeming;
  }
  return {!node.contents.has_foreign_changes && IsAsLeft(node, now)
              ? Ownership::Kind::kOwn
              : Ownership::Kind::kChangedByOthers};
}

}  // namespace ssi::undo
