#include "fs/mount/mount_calls.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <ctime>
#include <future>
#include <thread>

#include "fs/mount/file_calls.h"
#include "fs/shared/inode_numbers.h"
#include "fs/shared/mount_directories.h"
#include "fs/shared/name_hash.h"

namespace ssi::mfs {

namespace {

using wire::FileAnswer;
using wire::FileCall;

constexpr std::string_view kControlPath = "/.ssi";

std::unexpected<Error> Refuse(int error) {
  return FailErrno(error, "use the mount");
}

Result<FileAnswer> Send(FileHostClient& node, const FileCall& call) {
  FileAnswer answer = node.Make(call);
  return answer.error() == 0 ? Result<FileAnswer>(std::move(answer))
                             : Refuse(answer.error());
}

timespec TimeOf(const wire::FileTime& time) {
  return {time.seconds(), time.nanoseconds()};
}

struct stat StatOf(const FileHostClient& node, const wire::FileFacts& facts) {
  struct stat info {};
  info.st_ino = node.NumberOf(facts.inode());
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

// A directory may have only one name in the kernel, but a bind mount gives it
// another.
InodeTable::Id IdOf(const FileHostClient& node, const wire::FileFacts& facts) {
  return node.NumberOf(facts.inode()) ^ MixBits(facts.mount());
}

// Returns the path below .ssi.
std::string InControlTree(const std::string& path) {
  return path.substr(std::min(path.size(), kControlPath.size() + 1));
}

// Must not ask the daemon, which would ask the jobs: a job that migrates a
// process may be waiting for the attributes of that process's open `goto`.
struct stat StatOwn(const std::string& path) {
  using Kind = ControlTree::Kind;
  const Kind kind = ControlTree::KindOf(InControlTree(path));
  if (kind == Kind::kDirectory) {
    return SyntheticStat(path, S_IFDIR | 0500);
  }
  return SyntheticStat(path, S_IFREG | (kind == Kind::kText ? 0400 : 0200));
}

// All of the mount's links to one target are one inode.
struct stat StatOfLink(const std::string& target) {
  struct stat info = SyntheticStat("link to " + target, S_IFLNK | 0777);
  info.st_size = std::ssize(target);
  return info;
}

// Each write says whether it appends, since fcntl(2) can change that.
FileCall CallToOpen(int flags) {
  FileCall call = CallOf(FileCall::OPEN);
  call.set_flags(static_cast<std::uint32_t>(flags & ~O_APPEND));
  return call;
}

}  // namespace

// ---- inodes -----------------------------------------------------------------

Result<FileAnswer> MountCalls::CallOn(Id id, FileCall call) {
  const Location location = inodes().Locate(id);
  if (!location.node) {
    const bool is_harmless =
        call.what() == FileCall::MAY_USE || call.what() == FileCall::SPACE ||
        (call.what() == FileCall::SET_SIZE && id != InodeTable::kRoot);
    return is_harmless ? Result<FileAnswer>() : Refuse(EACCES);
  }
  call.set_path(location.path);
  *call.mutable_inode() = location.inode;
  return Send(*location.node, call);
}

// stat(2) never passes a file, so no program sees the skewed time.
Result<struct stat> MountCalls::Stat(Id id, const OpenFile* file) {
  constexpr long kSecond = 1'000'000'000;
  const Location location = inodes().Locate(id);
  if (!location.node) {
    return location.link.empty() ? StatOwn(location.path)
                                 : StatOfLink(location.link);
  }
  SSI_ASSIGN(const FileAnswer answer, CallOn(id, CallOf(FileCall::LOOK)));
  struct stat info = StatOf(*location.node, answer.facts());
  if (file != nullptr && S_ISREG(info.st_mode)) {
    info.st_mtim.tv_nsec =
        (info.st_mtim.tv_nsec + inodes().SkewFor(id, answer.facts())) % kSecond;
  }
  return info;
}

// An absolute target refers to the link's node, so it is made relative.
Result<std::string> MountCalls::ReadLink(Id id) {
  if (const Location location = inodes().Locate(id); !location.link.empty()) {
    return location.link;
  }
  SSI_ASSIGN(const FileAnswer answer, CallOn(id, CallOf(FileCall::READ_LINK)));
  std::string target = answer.data();
  if (!target.starts_with('/')) {
    return target;
  }
  target.erase(0, 1);
  for (auto above = std::ranges::count(inodes().Locate(id).path, '/');
       above > 1; --above) {
    target.insert(0, "../");
  }
  return target.empty() ? "." : target;
}

Result<struct statvfs> MountCalls::Measure(Id id) {
  SSI_ASSIGN(const FileAnswer answer, CallOn(id, CallOf(FileCall::SPACE)));
  const wire::FileSpace& space = answer.space();
  struct statvfs system {};
  system.f_bsize = system.f_frsize = space.block();
  system.f_blocks = space.blocks();
  system.f_bfree = space.free();
  system.f_bavail = space.available();
  system.f_files = space.files();
  system.f_ffree = system.f_favail = space.files_free();
  system.f_namemax = space.longest_name();
  return system;
}

// ---- entries of directories -------------------------------------------------

Result<FileAnswer> MountCalls::CallOn(const Name& name, FileCall call) {
  const Location directory = inodes().Locate(name.parent);
  if (!directory.node) {
    return Refuse(EACCES);
  }
  call.set_path(directory.PathOf(name.text));
  *call.mutable_inode() = directory.inode;
  call.set_names_entry(call.what() == FileCall::LOOK);
  return Send(*directory.node, call);
}

MountCalls::Entry MountCalls::Remember(
    const Name& name, const std::shared_ptr<FileHostClient>& node,
    const wire::FileFacts& facts) {
  const Entry entry{IdOf(*node, facts), StatOf(*node, facts)};
  inodes().Remember(entry.id, name, facts.inode());
  return entry;
}

MountCalls::Entry MountCalls::RememberLink(const std::string& target) {
  const struct stat info = StatOfLink(target);
  inodes().RememberLink(info.st_ino, target);
  return {info.st_ino, info};
}

// Removing or replacing the link would do that to the file behind it.
Status MountCalls::CheckIsNoLink(const Name& name) {
  const Location directory = inodes().Locate(name.parent);
  const std::string path = directory.PathOf(name.text);
  if (!directory.node ||
      inodes().Locate(StatOfLink(path).st_ino).link.empty()) {
    return {};
  }
  // The kernel may know that link only from another node's directory.
  SSI_ASSIGN(const Entry entry, LookUp(name).or_else([](const Error& error) {
    return error.sys_errno == ENOENT ? Result<Entry>() : std::unexpected(error);
  }));
  inodes().Forget(entry.id, 1);
  return entry.id == StatOfLink(path).st_ino ? Refuse(EBUSY) : Status();
}

Result<bool> MountCalls::IsSameAtHome(const Location& directory,
                                      const Name& name,
                                      const wire::FileFacts& facts) {
  const std::string path = directory.PathOf(name.text);
  const auto here = home_.OriginIfNumbered(path, facts.node_inode());
  if (!here) {
    return false;
  }
  FileCall call = CallOf(FileCall::FIND_ORIGIN);
  call.set_path(path);
  SSI_ASSIGN(const FileAnswer answer, Send(*directory.node, call));
  return here->IsSameAs(
      {answer.origin().name(), answer.origin().exported_as()});
}

// The kernel may serialize the lookups in one directory, so a node that hangs
// would hide all others if it were asked each time. Whatever is at "/" there
// counts as that inode.
Result<MountCalls::Entry> MountCalls::LookUpNode(const Name& name) {
  if (name.text == own_node_) {
    return RememberLink("/");
  }
  const auto node = mount_.FilesOf(name.text);
  if (!node) {
    return Refuse(ENOENT);
  }
  std::unique_lock lock(mutex_);
  if (!tops_.contains(name.text)) {
    lock.unlock();
    FileCall call = CallOf(FileCall::LOOK);
    call.set_path("/");
    SSI_ASSIGN(const FileAnswer answer, Send(*node, call));
    lock.lock();
    tops_[name.text] = answer.facts();
  }
  const wire::FileFacts& facts = tops_[name.text];
  const Entry entry{IdOf(*node, facts), StatOf(*node, facts)};
  inodes().Remember(entry.id, name, 0, node);
  return entry;
}

Result<MountCalls::Entry> MountCalls::LookUpCreated(const Name& name) {
  SSI_ASSIGN(const FileAnswer answer, CallOn(name, CallOf(FileCall::LOOK)));
  return Remember(name, inodes().Locate(name.parent).node, answer.facts());
}

Result<MountCalls::Entry> MountCalls::LookUp(const Name& name) {
  const Location directory = inodes().Locate(name.parent);
  if (directory.node) {
    SSI_ASSIGN(const FileAnswer answer, CallOn(name, CallOf(FileCall::LOOK)));
    SSI_ASSIGN(const bool is_same,
               IsSameAtHome(directory, name, answer.facts()));
    return is_same ? RememberLink(directory.PathOf(name.text))
                   : Remember(name, directory.node, answer.facts());
  }
  if (name.parent != InodeTable::kRoot || name.text == MountState::kControl) {
    const std::string path = directory.PathOf(name.text);
    SSI_TRY(mount_.control().Look(InControlTree(path)));
    const struct stat info = StatOwn(path);
    inodes().Remember(info.st_ino, name, 0);
    return Entry{info.st_ino, info};
  }
  return LookUpNode(name);
}

Status MountCalls::Remove(const Name& name) {
  SSI_TRY(CheckIsNoLink(name));
  SSI_TRY(CallOn(name, CallOf(FileCall::REMOVE)));
  return {};
}

Status MountCalls::CallOnTwo(const Location& from, const Name& to,
                             FileCall call) {
  const Location directory = inodes().Locate(to.parent);
  if (!from.node || from.node != directory.node) {
    return Refuse(from.node == directory.node ? EACCES : EXDEV);
  }
  call.set_path(from.path);
  *call.mutable_inode() = from.inode;
  call.set_other(directory.PathOf(to.text));
  *call.mutable_other_inode() = directory.inode;
  SSI_TRY(Send(*from.node, call));
  return {};
}

Status MountCalls::Link(Id id, const Name& name) {
  return CallOnTwo(inodes().Locate(id), name, CallOf(FileCall::LINK));
}

// A working directory may be below it, and is not looked up again.
void MountCalls::NoteNewName(const Name& name) {
  const auto node = inodes().Locate(name.parent).node;
  if (const auto answer = CallOn(name, CallOf(FileCall::LOOK))) {
    inodes().Rename(IdOf(*node, answer->facts()), name);
  }
}

Status MountCalls::Rename(const Name& from, const Name& to, unsigned flags) {
  SSI_TRY(CheckIsNoLink(from));
  SSI_TRY(CheckIsNoLink(to));
  Location source = inodes().Locate(from.parent);
  source.path = source.PathOf(from.text);
  FileCall call = CallOf(FileCall::RENAME);
  call.set_flags(flags);
  SSI_TRY(CallOnTwo(source, to, std::move(call)));
  NoteNewName(to);
  if ((flags & RENAME_EXCHANGE) != 0) {
    NoteNewName(from);
  }
  return {};
}

// ---- open files -------------------------------------------------------------

Result<FileAnswer> MountCalls::CallOn(const OpenFile& file, FileCall call) {
  if (!file.node) {
    return call.what() == FileCall::ALLOCATE ? Refuse(EOPNOTSUPP)
                                             : Result<FileAnswer>();
  }
  call.set_file(file.handle);
  return Send(*file.node, call);
}

Result<OpenFile> MountCalls::OpenOwn(const std::string& path, int flags) {
  OpenFile file{.bypasses_cache = true};  // the size is not known in advance
  if ((flags & O_DIRECTORY) != 0) {
    SSI_ASSIGN(file.names, path == "/"
                               ? mount_.NodeNames()
                               : mount_.control().List(InControlTree(path)));
    if (path == "/") {
      file.names.insert(file.names.begin(), MountState::kControl);
    }
    file.names.insert(file.names.begin(), {".", ".."});
  } else if (path == kLocksInMount) {
    for (const Id id : locks_.Files()) {
      file.text += fmt::format("{}\n", id);  // a regular file's inode number
    }
  } else if ((flags & O_ACCMODE) == O_RDONLY) {
    SSI_ASSIGN(file.text, mount_.control().Read(InControlTree(path)));
  }
  return file;
}

OpenFile MountCalls::AddOpenFile(Id id, const Location& location,
                                 const FileAnswer& answer, int flags) {
  const CacheFacts facts{.flags = flags,
                         .is_empty = answer.facts().size() == 0,
                         .is_wal_index = IsWalIndex(location.path),
                         .is_read_only = answer.is_read_only(),
                         .is_open_with_cache = inodes().IsOpenWithCache(id),
                         .mappings = mappings_};
  const bool uses_cache = MayUsePageCache(facts);
  inodes().AddHandle(id, answer.file(), uses_cache);
  return {.node = location.node,
          .handle = answer.file(),
          .bypasses_cache = S_ISREG(answer.facts().mode()) && !uses_cache,
          .is_wal_index = facts.is_wal_index};
}

Result<OpenFile> MountCalls::Open(Id id, int flags) {
  const Location location = inodes().Locate(id);
  if (!location.node) {
    return OpenOwn(location.path, flags);
  }
  SSI_ASSIGN(const FileAnswer answer, CallOn(id, CallToOpen(flags & ~O_CREAT)));
  return AddOpenFile(id, location, answer, flags);
}

Result<std::pair<MountCalls::Entry, OpenFile>> MountCalls::Create(
    const Name& name, int flags, mode_t mode) {
  FileCall call = CallToOpen(flags | O_CREAT);
  call.set_mode(mode);
  SSI_ASSIGN(const FileAnswer answer, CallOn(name, std::move(call)));
  const auto node = inodes().Locate(name.parent).node;
  const Entry entry = Remember(name, node, answer.facts());
  return std::pair(
      entry, AddOpenFile(entry.id, inodes().Locate(entry.id), answer, flags));
}

Result<std::string> MountCalls::Read(const OpenFile& file, std::size_t size,
                                     off_t offset) {
  if (!file.node) {
    return file.text.substr(
        std::min(static_cast<std::size_t>(offset), file.text.size()), size);
  }
  // The kernel takes a short answer for the end of the file.
  std::string data;
  for (bool is_whole = true; is_whole && data.size() < size;) {
    const std::size_t part = std::min(size - data.size(), kMaxReadSize);
    FileCall call = CallOf(FileCall::READ);
    call.set_offset(static_cast<std::uint64_t>(offset) + data.size());
    call.set_size(static_cast<std::uint32_t>(part));
    SSI_ASSIGN(FileAnswer answer, CallOn(file, std::move(call)));
    is_whole = answer.data().size() == part;
    data = data.empty() ? std::move(*answer.mutable_data())
                        : std::move(data) + answer.data();
  }
  return data;
}

// The writer may be among the processes that the migration has to stop, and
// cannot stop before its write is answered.
Result<std::size_t> MountCalls::WriteOwn(
    Id id, std::string_view data, const IsInterrupted& is_being_stopped) {
  constexpr std::chrono::milliseconds kInterval{2};
  std::packaged_task<Status()> migrate(
      [control = mount_.control(),
       path = InControlTree(inodes().Locate(id).path),
       text = std::string(data)] { return control.Write(path, text); });
  std::future<Status> outcome = migrate.get_future();
  std::thread(std::move(migrate)).detach();
  while (outcome.wait_for(kInterval) != std::future_status::ready) {
    if (is_being_stopped()) {
      return data.size();
    }
  }
  SSI_TRY(outcome.get());
  return data.size();
}

Result<std::size_t> MountCalls::Write(const OpenFile& file,
                                      std::string_view data, off_t offset,
                                      int flags) {
  FileCall call = CallOf(FileCall::WRITE);
  call.set_offset(static_cast<std::uint64_t>(offset));
  call.set_data(data.data(), data.size());
  call.set_flags(static_cast<std::uint32_t>(flags & O_APPEND));
  SSI_ASSIGN(const FileAnswer answer, CallOn(file, std::move(call)));
  return answer.size();
}

// The node's own cookies keep a listing whole while entries come and go.
Result<std::vector<MountCalls::Listed>> MountCalls::List(Id id,
                                                         const OpenFile& file,
                                                         std::size_t size,
                                                         off_t offset) {
  std::vector<Listed> listed;
  if (!file.node) {
    const Location directory = inodes().Locate(id);
    for (off_t at = offset; at < std::ssize(file.names); ++at) {
      const std::string& name = file.names[static_cast<std::size_t>(at)];
      listed.push_back(
          {name, SyntheticStat(directory.PathOf(name), 0), at + 1});
    }
    return listed;
  }
  FileCall call = CallOf(FileCall::READ_DIRECTORY);
  call.set_offset(static_cast<std::uint64_t>(offset));
  call.set_size(static_cast<std::uint32_t>(size));
  SSI_ASSIGN(const FileAnswer answer, CallOn(file, std::move(call)));
  for (const wire::ListedFile& entry : answer.files()) {
    listed.push_back({entry.name(), StatOf(*file.node, entry.facts()),
                      static_cast<off_t>(entry.next())});
  }
  return listed;
}

void MountCalls::Close(Id id, const OpenFile& file) {
  locks_.OnRelease(id, file);
  inodes().RemoveHandle(id, file.handle);
  (void)CallOn(file, CallOf(FileCall::CLOSE));
}

}  // namespace ssi::mfs
