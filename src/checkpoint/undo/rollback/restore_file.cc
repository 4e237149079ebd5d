#include "checkpoint/undo/rollback/restore_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/undo/log/file_io.h"
#include "supervisor/tracer/id_proxy.h"

namespace ssi::undo {

namespace {

constexpr std::uint64_t kRestoreChunk = 1 << 20;

// `data` is shorter than `extent` if zeros follow.
using OnOldData =
    std::function<Status(const Extent& extent, const std::string& data)>;

Status ReadPiece(const SavedPiece& piece, const OnOldData& each) {
  if (piece.side_file.empty()) {
    SSI_ASSIGN(const auto reader,
               RecordReader::Open(piece.epoch->segment.log()));
    SSI_ASSIGN(const std::string bytes, reader.ReadRecord(piece.position));
    Record record;
    record.ParseFromString(bytes);
    return each(piece.extent, record.data());
  }
  SSI_ASSIGN(const UniqueFd file, Open(piece.side_file, O_RDONLY));
  for (std::uint64_t at = 0; at < piece.extent.length; at += kRestoreChunk) {
    SSI_ASSIGN(const std::string data,
               ReadAt(file, {at, kRestoreChunk}, piece.side_file));
    SSI_TRY(each({at, data.size()}, data));
  }
  return {};
}

Status WriteZeros(const UniqueFd& file, const Extent& extent,
                  const std::string& path) {
  if (extent.length == 0 ||
      ::fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                  static_cast<off_t>(extent.offset),
                  static_cast<off_t>(extent.length)) == 0) {
    return {};
  }
  for (std::uint64_t at = extent.offset; at < extent.end();
       at += kRestoreChunk) {
    SSI_ASSIGN(
        const std::string data,
        ReadAt(file, {at, std::min(kRestoreChunk, extent.end() - at)}, path));
    if (data.find_first_not_of('\0') != std::string::npos) {
      SSI_TRY(WriteAt(file, at, std::string(data.size(), '\0'), path));
    }
  }
  return {};
}

Status SetAttribute(int result, const std::string& path) {
  return result == 0 || errno == EPERM || errno == EACCES || errno == ENOTSUP ||
                 errno == EINVAL
             ? Status()
             : FailErrno(errno, "restore the attributes of {}", path);
}

Status RestoreTime(const Node& node, const std::string& path) {
  const std::array times = {timespec{0, UTIME_OMIT},
                            InTimespec(Nanos(node.info.modified_at()))};
  return SetAttribute(
      ::utimensat(AT_FDCWD, path.c_str(), times.data(), AT_SYMLINK_NOFOLLOW),
      path);
}

Status FinishContents(const Node& node, const UniqueFd& file,
                      const std::string& path) {
  if (::ftruncate(file.get(), static_cast<off_t>(node.info.size())) != 0 ||
      ::fsync(file.get()) != 0) {
    return FailErrno(errno, "write {}", path);
  }
  return RestoreTime(node, path);
}

// Contents bring their copy's mode along, so the group and ACL must come first.
Status Protect(const Node& node, const std::string& path) {
  checkpoint::Permissions wanted = PermissionsOf(node);
  wanted.mode |= S_IRUSR | S_IWUSR;
  return checkpoint::RestorePermissions(path, wanted);
}

}  // namespace

bool HasSavedContents(const Node& node, const std::string& path) {
  const auto compare = [&path](const Extent& extent,
                               const std::string& data) -> Status {
    return data.size() == extent.length && ReadPart(path, extent) == data
               ? Status()
               : Fail(ErrorCode::kInvalid, "differs");
  };
  return node.HasAllContents() &&
         ReadInfo(path).value_or(FileInfo()).size() == node.info.size() &&
         std::ranges::all_of(node.pieces, [&compare](const SavedPiece& piece) {
           return ReadPiece(piece, compare).has_value();
         });
}

// Where pieces overlap, the oldest has the contents of the checkpoint.
Status RestoreContents(const Node& node, const std::string& path) {
  SSI_ASSIGN(const UniqueFd file, Open(path, O_RDWR | O_NOFOLLOW));
  const auto write = [&](const Extent& extent,
                         const std::string& data) -> Status {
    SSI_TRY(WriteAt(file, extent.offset, data, path));
    return WriteZeros(
        file, {extent.offset + data.size(), extent.length - data.size()}, path);
  };
  for (auto piece = node.pieces.rbegin(); piece != node.pieces.rend();
       ++piece) {
    if (!piece->side_file.empty()) {
      SSI_TRY(checkpoint::CopyOver(piece->side_file, path));
      // The copy's mode may forbid restoring the rest.
      ::fchmod(file.get(), (node.info.mode() & ALLPERMS) | S_IRUSR | S_IWUSR);
    } else if (piece->extent.offset < node.info.size()) {
      SSI_TRY(ReadPiece(*piece, write));
    }
  }
  return FinishContents(node, file, path);
}

Status RestoreSize(const Node& node, const std::string& path,
                   std::uint64_t size) {
  SSI_ASSIGN(const UniqueFd file, Open(path, O_WRONLY | O_NOFOLLOW));
  SSI_ASSIGN(const FileInfo now, ReadInfo(path));
  if (now.size() != size) {
    return Fail(ErrorCode::kRetry,
                "another program has just written to {}; repeat the restart",
                path);
  }
  return FinishContents(node, file, path);
}

Status Recreate(const Node& node, const std::string& path) {
  const mode_t type = node.info.mode() & S_IFMT;
  if (type != S_IFREG) {
    const int made = type == S_IFDIR ? ::mkdir(path.c_str(), S_IRWXU)
                     : type == S_IFLNK
                         ? ::symlink(node.info.target().c_str(), path.c_str())
                         : ::mknod(path.c_str(), type | S_IRUSR | S_IWUSR, 0);
    return made == 0 ? RestoreTime(node, path)
                     : FailErrno(errno, "create {}", path);
  }
  if (node.HasAllContents()) {
    SSI_TRY(Open(path, O_WRONLY | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR));
    SSI_TRY(Protect(node, path));
    return RestoreContents(node, path);
  }
  if (::link(node.kept->side_file.c_str(), path.c_str()) != 0) {
    SSI_TRY(Open(path, O_WRONLY | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR));
    SSI_TRY(Protect(node, path));
    SSI_TRY(checkpoint::CopyOver(node.kept->side_file, path));
  }
  ::chmod(path.c_str(), (node.info.mode() & ALLPERMS) | S_IRUSR | S_IWUSR);
  return node.contents.IsChanged() ? RestoreContents(node, path)
                                   : RestoreTime(node, path);
}

checkpoint::Permissions PermissionsOf(const Node& node) {
  return {node.info.mode(), node.info.group(), node.xattrs};
}

Status RestoreAttributes(const Node& node, const std::string& path,
                         const std::set<Record::Kind>& kinds) {
  SSI_TRY(kinds.contains(Record::TIME) ? RestoreTime(node, path) : Status());
  if (!kinds.contains(Record::MODE) && !kinds.contains(Record::XATTRS)) {
    return {};
  }
  SSI_ASSIGN(const FileInfo now, ReadInfo(path));
  // Only the owner may change a mode, a group or an ACL.
  if (now.owner() != ::geteuid() && ::geteuid() != 0) {
    return kinds.contains(Record::XATTRS) ? ReplaceXattrs(path, node.xattrs)
                                          : Status();
  }
  const FileInfo& source = kinds.contains(Record::MODE) ? node.info : now;
  if (now.owner() != source.owner() && source.owner() != kOverflowId) {
    SSI_TRY(
        SetAttribute(::lchown(path.c_str(), source.owner(), UINT32_MAX), path));
  }
  // The logs of release 0.9 lack a group that the job could not name.
  const checkpoint::Permissions wanted{
      source.mode(),
      source.group() == kOverflowId ? now.group() : source.group(),
      kinds.contains(Record::XATTRS) ? node.xattrs : ReadXattrs(path)};
  return checkpoint::RestorePermissions(path, wanted);
}

}  // namespace ssi::undo
