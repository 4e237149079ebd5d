#define FUSE_USE_VERSION 312  // NOLINT: libfuse's name
#include "fs/mount/mount.h"

#include <fcntl.h>
#include <fuse3/fuse.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <ctime>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "fs/mount/inode_numbers.h"
#include "fs/mount/message_memory.h"
#include "fs/mount/mount_state.h"

namespace ssi::mfs {

namespace {

using wire::FileAnswer;
using wire::FileCall;

MountState& CurrentMount() {
  return *static_cast<MountState*>(::fuse_get_context()->private_data);
}

// An open file: a handle on a node, or the text of a control file.
struct OpenFile {
  std::shared_ptr<FileHostClient> node;
  std::uint64_t file = 0;
  std::string text{};
};

OpenFile* FileOf(const fuse_file_info* info) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): so libfuse keeps it
  return info == nullptr ? nullptr : reinterpret_cast<OpenFile*>(info->fh);
}

// ---- calls on a node's files ------------------------------------------------

int Make(const Place& place, FileCall call, FileAnswer* answer = nullptr) {
  if (place.IsRoot() || place.IsControl()) {
    return -EACCES;
  }
  const auto node = CurrentMount().FilesOf(place.top);
  if (!node) {
    return -ENOENT;
  }
  call.set_path("/" + place.rest);
  const FileAnswer made = node->Make(call);
  if (answer != nullptr) {
    *answer = made;
  }
  return -made.error();
}

int CallOnPath(const char* path, FileCall call, FileAnswer* answer = nullptr) {
  return Make(SplitMountPath(path), std::move(call), answer);
}

int CallOnOpenFile(const OpenFile& file, FileCall call,
                   FileAnswer* answer = nullptr) {
  call.set_file(file.file);
  const FileAnswer made = file.node->Make(call);
  if (answer != nullptr) {
    *answer = made;
  }
  return -made.error();
}

FileCall CallOf(FileCall::What what) {
  FileCall call;
  call.set_what(what);
  return call;
}

timespec TimeOf(const wire::FileTime& time) {
  return {time.seconds(), time.nanoseconds()};
}

struct stat StatOf(const wire::FileFacts& facts) {
  struct stat info {};
  info.st_ino = facts.inode();
  info.st_mode = facts.mode();
  info.st_nlink = facts.links();
  info.st_uid = facts.user();
  info.st_gid = facts.group();
  info.st_rdev = facts.device();
  info.st_size = static_cast<off_t>(facts.size());
  info.st_blocks = static_cast<blkcnt_t>(facts.blocks());
  info.st_atim = TimeOf(facts.accessed());
  info.st_mtim = TimeOf(facts.modified());
  info.st_ctim = TimeOf(facts.changed());
  return info;
}

// Attributes of a synthetic file, whose inode number is a hash of its path.
struct stat SyntheticStat(std::string_view path, mode_t mode) {
  struct stat info {};
  info.st_ino = HashOfName(path);
  info.st_mode = mode;
  info.st_nlink = 1;
  info.st_uid = ::getuid();
  info.st_gid = ::getgid();
  info.st_mtim.tv_sec = ::time(nullptr);
  info.st_ctim = info.st_atim = info.st_mtim;
  return info;
}

int ErrnoOf(const Error& error) {
  return error.sys_errno != 0 ? error.sys_errno : EIO;
}

// ---- FUSE operations --------------------------------------------------------

int StatControlFile(const char* path, struct stat* into) {
  const auto kind = CurrentMount().control().Look(SplitMountPath(path).rest);
  if (!kind) {
    return -ErrnoOf(kind.error());
  }
  using Kind = ControlTree::Kind;
  *into = SyntheticStat(path, *kind == Kind::kDirectory ? S_IFDIR | 0500
                              : *kind == Kind::kText    ? S_IFREG | 0400
                                                        : S_IFREG | 0200);
  return 0;
}

int GetAttributes(const char* path, struct stat* into, fuse_file_info* info) {
  const OpenFile* open = FileOf(info);
  FileAnswer answer;
  int result = 0;
  if (open != nullptr && open->node) {
    result = CallOnOpenFile(*open, CallOf(FileCall::LOOK), &answer);
  } else {
    const char* name = path == nullptr ? "" : path;
    const Place place = SplitMountPath(name);
    if (place.IsRoot()) {
      *into = SyntheticStat("/", S_IFDIR | 0500);
      return 0;
    }
    if (place.IsControl()) {
      return StatControlFile(name, into);
    }
    result = Make(place, CallOf(FileCall::LOOK), &answer);
  }
  *into = StatOf(answer.facts());
  return result;
}

int ListNames(const std::string& directory,
              const Result<std::vector<std::string>>& names, void* buffer,
              fuse_fill_dir_t fill) {
  if (!names) {
    return -ErrnoOf(names.error());
  }
  for (const auto& name : *names) {
    const struct stat info = SyntheticStat(directory + "/" + name, 0);
    fill(buffer, name.c_str(), &info, 0, fuse_fill_dir_flags{});
  }
  return 0;
}

int ReadDirectory(const char* path, void* buffer, fuse_fill_dir_t fill,
                  off_t /*offset*/, fuse_file_info* /*info*/,
                  fuse_readdir_flags /*flags*/) {
  fill(buffer, ".", nullptr, 0, fuse_fill_dir_flags{});
  fill(buffer, "..", nullptr, 0, fuse_fill_dir_flags{});
  const Place place = SplitMountPath(path);
  if (place.IsRoot()) {
    ListNames("", std::vector<std::string>{MountState::kControl}, buffer, fill);
    return ListNames("", CurrentMount().NodeNames(), buffer, fill);
  }
  if (place.IsControl()) {
    return ListNames(path, CurrentMount().control().List(place.rest), buffer,
                     fill);
  }
  for (std::uint64_t from = 0;;) {
    FileCall call = CallOf(FileCall::LIST);
    call.set_offset(from);
    FileAnswer answer;
    const int result = Make(place, call, &answer);
    if (result != 0 || answer.files().empty()) {
      return result;
    }
    for (const auto& file : answer.files()) {
      const struct stat info = StatOf(file.facts());
      fill(buffer, file.name().c_str(), &info, 0, fuse_fill_dir_flags{});
    }
    from += static_cast<std::uint64_t>(answer.files_size());
  }
}

// An absolute target refers to the link's node, so it is made relative.
int ReadLinkAt(const char* path, char* into, std::size_t size) {
  const Place place = SplitMountPath(path);
  FileAnswer answer;
  const int result = Make(place, CallOf(FileCall::READ_LINK), &answer);
  std::string target = answer.data();
  if (target.starts_with('/')) {
    target.erase(0, 1);
    const auto above = std::ranges::count(place.rest, '/');
    for (long i = 0; i < above; ++i) {
      target.insert(0, "../");
    }
    target = target.empty() ? "." : target;
  }
  into[target.copy(into, size - 1)] = '\0';
  return result;
}

void Keep(OpenFile file, fuse_file_info* info) {
  info->fh = reinterpret_cast<std::uint64_t>(new OpenFile(std::move(file)));
}

int OpenAt(const char* path, mode_t mode, fuse_file_info* info) {
  const Place place = SplitMountPath(path);
  if (place.IsControl()) {
    OpenFile file;
    if ((info->flags & O_ACCMODE) == O_RDONLY) {
      auto text = CurrentMount().control().Read(place.rest);
      if (!text) {
        return -ErrnoOf(text.error());
      }
      file.text = *std::move(text);
    }
    info->direct_io = 1;  // the size is not known in advance
    Keep(std::move(file), info);
    return 0;
  }
  FileCall call = CallOf(FileCall::OPEN);
  call.set_flags(static_cast<std::uint32_t>(info->flags & ~O_APPEND));
  call.set_mode(mode);
  FileAnswer answer;
  const int result = Make(place, call, &answer);
  if (result == 0) {
    // Files in /proc report size 0 but have contents.
    info->direct_io =
        answer.facts().size() == 0 && (info->flags & O_ACCMODE) == O_RDONLY ? 1
                                                                            : 0;
    Keep({CurrentMount().FilesOf(place.top), answer.file()}, info);
  }
  return result;
}

int Read(const char* /*path*/, char* into, std::size_t size, off_t offset,
         fuse_file_info* info) {
  const OpenFile& file = *FileOf(info);
  std::string bytes;
  if (file.node) {
    FileCall call = CallOf(FileCall::READ);
    call.set_offset(static_cast<std::uint64_t>(offset));
    call.set_size(static_cast<std::uint32_t>(size));
    FileAnswer answer;
    if (const int result = CallOnOpenFile(file, call, &answer); result != 0) {
      return result;
    }
    bytes = std::move(*answer.mutable_data());
  } else {
    const auto from =
        std::min(static_cast<std::size_t>(offset), file.text.size());
    bytes = file.text.substr(from, size);
  }
  return static_cast<int>(bytes.copy(into, size));
}

int Write(const char* path, const char* from, std::size_t size, off_t offset,
          fuse_file_info* info) {
  const OpenFile& file = *FileOf(info);
  if (!file.node) {
    const auto written = CurrentMount().control().Write(
        SplitMountPath(path).rest, std::string(from, size));
    return written ? static_cast<int>(size) : -ErrnoOf(written.error());
  }
  FileCall call = CallOf(FileCall::WRITE);
  call.set_offset(static_cast<std::uint64_t>(offset));
  call.set_data(from, size);
  // Pass the current O_APPEND flag, so that the node finds the end of file.
  call.set_flags(static_cast<std::uint32_t>(info->flags & O_APPEND));
  FileAnswer answer;
  const int result = CallOnOpenFile(file, call, &answer);
  return result != 0 ? result : static_cast<int>(answer.size());
}

int Release(const char* /*path*/, fuse_file_info* info) {
  const std::unique_ptr<OpenFile> file(FileOf(info));
  return file->node ? CallOnOpenFile(*file, CallOf(FileCall::CLOSE)) : 0;
}

int SetSize(const char* path, off_t size, fuse_file_info* info) {
  const OpenFile* open = FileOf(info);
  if (open == nullptr && SplitMountPath(path).IsControl()) {
    return 0;  // by `echo n2 >goto`
  }
  FileCall call = CallOf(FileCall::SET_SIZE);
  call.set_offset(static_cast<std::uint64_t>(size));
  return open != nullptr && open->node ? CallOnOpenFile(*open, call)
                                       : CallOnPath(path, call);
}

int Allocate(const char* /*path*/, int mode, off_t offset, off_t length,
             fuse_file_info* info) {
  const OpenFile& file = *FileOf(info);
  FileCall call = CallOf(FileCall::ALLOCATE);
  call.set_mode(static_cast<std::uint32_t>(mode));
  call.set_offset(static_cast<std::uint64_t>(offset));
  call.set_length(static_cast<std::uint64_t>(length));
  return file.node ? CallOnOpenFile(file, call) : -EOPNOTSUPP;
}

int SetTimes(const char* path, const timespec times[2],  // NOLINT: libfuse's
             fuse_file_info* /*info*/) {
  FileCall call = CallOf(FileCall::SET_TIMES);
  call.mutable_accessed()->set_seconds(times[0].tv_sec);
  call.mutable_accessed()->set_nanoseconds(times[0].tv_nsec);
  call.mutable_modified()->set_seconds(times[1].tv_sec);
  call.mutable_modified()->set_nanoseconds(times[1].tv_nsec);
  return CallOnPath(path, call);
}

// Executes a call with two paths, which must be on the same node.
int CallOnTwoPaths(const char* from, const char* to, FileCall call) {
  const Place target = SplitMountPath(to);
  if (SplitMountPath(from).top != target.top) {
    return -EXDEV;
  }
  call.set_other("/" + target.rest);
  return CallOnPath(from, std::move(call));
}

int Measure(const char* path, struct statvfs* into) {
  const Place place = SplitMountPath(path);
  *into = {};
  if (place.IsRoot() || place.IsControl()) {
    return 0;
  }
  FileAnswer answer;
  const int result = Make(place, CallOf(FileCall::SPACE), &answer);
  const auto& space = answer.space();
  into->f_bsize = into->f_frsize = space.block();
  into->f_blocks = space.blocks();
  into->f_bfree = space.free();
  into->f_bavail = space.available();
  into->f_files = space.files();
  into->f_ffree = into->f_favail = space.files_free();
  into->f_namemax = space.longest_name();
  return result;
}

int WithMode(const char* path, FileCall::What what, mode_t mode) {
  FileCall call = CallOf(what);
  call.set_mode(mode);
  return CallOnPath(path, call);
}

fuse_operations Operations() {
  fuse_operations operations{};
  operations.init = [](fuse_conn_info* connection,
                       fuse_config* config) -> void* {
    connection->max_readahead = 1 << 20;
    // Other processes change these files too, so disable caching.
    config->attr_timeout = 0;
    config->entry_timeout = 0;
    config->negative_timeout = 0;
    config->use_ino = 1;
    return ::fuse_get_context()->private_data;
  };
  operations.getattr = GetAttributes;
  operations.readdir = ReadDirectory;
  operations.readlink = ReadLinkAt;
  operations.open = [](const char* path, fuse_file_info* info) {
    return OpenAt(path, 0, info);
  };
  operations.create = [](const char* path, mode_t mode, fuse_file_info* info) {
    return OpenAt(path, mode, info);
  };
  operations.read = Read;
  operations.write = Write;
  operations.release = Release;
  operations.fsync = [](const char*, int, fuse_file_info* info) {
    const OpenFile& file = *FileOf(info);
    return file.node ? CallOnOpenFile(file, CallOf(FileCall::SYNC)) : 0;
  };
  operations.truncate = SetSize;
  operations.fallocate = Allocate;
  operations.utimens = SetTimes;
  operations.statfs = Measure;
  operations.access = [](const char* path, int mode) {
    const Place place = SplitMountPath(path);
    return place.IsRoot() || place.IsControl()
               ? 0
               : WithMode(path, FileCall::MAY_USE, static_cast<mode_t>(mode));
  };
  operations.mkdir = [](const char* path, mode_t mode) {
    return WithMode(path, FileCall::MAKE_DIRECTORY, mode);
  };
  operations.chmod = [](const char* path, mode_t mode, fuse_file_info*) {
    return WithMode(path, FileCall::SET_MODE, mode);
  };
  operations.chown = [](const char* path, uid_t user, gid_t group,
                        fuse_file_info*) {
    FileCall call = CallOf(FileCall::SET_OWNER);
    call.set_user(user);
    call.set_group(group);
    return CallOnPath(path, call);
  };
  operations.unlink = [](const char* path) {
    return CallOnPath(path, CallOf(FileCall::REMOVE));
  };
  operations.rmdir = [](const char* path) {
    return CallOnPath(path, CallOf(FileCall::REMOVE_DIRECTORY));
  };
  operations.symlink = [](const char* target, const char* path) {
    FileCall call = CallOf(FileCall::MAKE_LINK);
    call.set_other(target);
    return CallOnPath(path, call);
  };
  operations.link = [](const char* from, const char* to) {
    return CallOnTwoPaths(from, to, CallOf(FileCall::LINK));
  };
  operations.rename = [](const char* from, const char* to, unsigned flags) {
    FileCall call = CallOf(FileCall::RENAME);
    call.set_flags(flags);
    return CallOnTwoPaths(from, to, call);
  };
  return operations;
}

}  // namespace

Status Mount(MountOptions options) {
  RetainFreedMemory();
  MountState mounted(options.ask, options.explain);
  if (auto names = mounted.NodeNames(); !names) {
    return std::unexpected(names.error());
  }
  std::array<std::string, 3> words = {"ssi", "-o", "fsname=ssi,subtype=ssi"};
  std::array<char*, 4> arguments = {words[0].data(), words[1].data(),
                                    words[2].data(), nullptr};
  fuse_args args = FUSE_ARGS_INIT(3, arguments.data());
  const fuse_operations operations = Operations();
  fuse* const made =
      ::fuse_new(&args, &operations, sizeof operations, &mounted);
  ::fuse_opt_free_args(&args);
  if (made == nullptr) {
    return Fail(ErrorCode::kSystem, "cannot create a FUSE file system");
  }
  const std::unique_ptr<fuse, void (*)(fuse*)> session(made, &::fuse_destroy);
  if (::fuse_mount(made, options.directory.c_str()) != 0) {
    return Fail(ErrorCode::kUnsupported,
                "cannot mount on {}: this requires the fuse3 package and a "
                "directory that you own (see file_server in ssictl check)",
                options.directory);
  }
  if (::fuse_daemonize(options.foreground ? 1 : 0) == 0) {
    ::fuse_set_signal_handlers(::fuse_get_session(made));
    (void)::fuse_loop_mt(made, nullptr);
    ::fuse_remove_signal_handlers(::fuse_get_session(made));
  }
  ::fuse_unmount(made);
  return {};
}

}  // namespace ssi::mfs
