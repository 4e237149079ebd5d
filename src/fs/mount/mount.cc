#define FUSE_USE_VERSION 312  // NOLINT: libfuse's name
#include "fs/mount/mount.h"

#include <fcntl.h>
#include <fuse3/fuse_lowlevel.h>
#include <signal.h>
#include <sys/file.h>

#include <array>
#include <cerrno>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/fd_reserve.h"
#include "base/files.h"
#include "fs/mount/message_memory.h"
#include "fs/mount/mount_calls.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/status_text.h"

namespace ssi::mfs {

namespace {

using wire::FileCall;
using Name = MountCalls::Name;

// Other processes change these files too, so the kernel may keep no name and no
// attribute.
constexpr double kNoCaching = 0;

struct Server {
  MountCalls& calls;
  fuse_session* session = nullptr;
};

Server& ServerOf(fuse_req_t request) {
  return *static_cast<Server*>(::fuse_req_userdata(request));
}

void BeginServing(fuse_req_t request) {
  WaitReporter::SetRequester(::fuse_req_ctx(request)->pid);
}

MountCalls& CallsOf(fuse_req_t request) {
  BeginServing(request);
  return ServerOf(request).calls;
}

// libfuse ends only when all its threads have answered.
IsInterrupted InterruptionOf(fuse_req_t request) {
  return [request] {
    return ::fuse_req_interrupted(request) != 0 ||
           ::fuse_session_exited(ServerOf(request).session) != 0;
  };
}

OpenFile* FileOf(const fuse_file_info* info) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): so libfuse keeps it
  return info == nullptr ? nullptr : reinterpret_cast<OpenFile*>(info->fh);
}

// ---- replies ----------------------------------------------------------------

// Replies if there is an error.
bool HasFailed(fuse_req_t request, const auto& result) {
  if (!result) {
    ::fuse_reply_err(request, result.error().sys_errno != 0
                                  ? result.error().sys_errno
                                  : EIO);
  }
  return !result;
}

void ReplyWithStatus(fuse_req_t request, const auto& result) {
  if (!HasFailed(request, result)) {
    ::fuse_reply_err(request, 0);
  }
}

fuse_entry_param ParametersOf(const MountCalls::Entry& entry) {
  fuse_entry_param parameters{};
  parameters.ino = entry.id;
  parameters.attr = entry.info;
  parameters.attr_timeout = parameters.entry_timeout = kNoCaching;
  return parameters;
}

// A reply frees its request, and fails if the call has been interrupted.
void ReplyWithEntry(fuse_req_t request,
                    const Result<MountCalls::Entry>& entry) {
  MountCalls& calls = CallsOf(request);
  if (!HasFailed(request, entry)) {
    if (const fuse_entry_param parameters = ParametersOf(*entry);
        ::fuse_reply_entry(request, &parameters) != 0) {
      calls.inodes().Forget(entry->id, 1);
    }
  }
}

void ReplyWithNewEntry(fuse_req_t request, const Name& name, const auto& made) {
  if (!HasFailed(request, made)) {
    ReplyWithEntry(request, CallsOf(request).LookUpCreated(name));
  }
}

void ReplyWithAttributes(fuse_req_t request, fuse_ino_t id,
                         fuse_file_info* info) {
  if (const auto found = CallsOf(request).Stat(id, FileOf(info));
      !HasFailed(request, found)) {
    ::fuse_reply_attr(request, &*found, kNoCaching);
  }
}

void Keep(OpenFile file, fuse_file_info* info) {
  info->direct_io = file.bypasses_cache ? 1 : 0;
  info->fh = reinterpret_cast<std::uint64_t>(new OpenFile(std::move(file)));
}

void Close(MountCalls& calls, fuse_ino_t id, const fuse_file_info* info) {
  const std::unique_ptr<OpenFile> file(FileOf(info));
  calls.Close(id, *file);
}

// ---- requests ---------------------------------------------------------------

FileCall CallWithMode(FileCall::What what, mode_t mode) {
  FileCall call = CallOf(what);
  call.set_mode(mode);
  return call;
}

void SetTime(const timespec& time, bool is_set, bool is_now,
             wire::FileTime& out) {
  out.set_seconds(time.tv_sec);
  out.set_nanoseconds(is_now ? UTIME_NOW : time.tv_nsec);
  if (!is_set && !is_now) {
    out.set_nanoseconds(UTIME_OMIT);
  }
}

Status ChangeAttributes(MountCalls& calls, fuse_ino_t id,
                        const struct stat& wanted, int which,
                        const OpenFile* file) {
  const auto has = [which](int bits) {
    return (which & bits) != 0;
  };
  if (has(FUSE_SET_ATTR_MODE)) {
    SSI_TRY(calls.CallOn(id, CallWithMode(FileCall::SET_MODE, wanted.st_mode)));
  }
  if (has(FUSE_SET_ATTR_UID | FUSE_SET_ATTR_GID)) {
    FileCall call = CallOf(FileCall::SET_OWNER);
    call.set_user(has(FUSE_SET_ATTR_UID) ? wanted.st_uid : UINT32_MAX);
    call.set_group(has(FUSE_SET_ATTR_GID) ? wanted.st_gid : UINT32_MAX);
    SSI_TRY(calls.CallOn(id, std::move(call)));
  }
  if (has(FUSE_SET_ATTR_SIZE)) {
    FileCall call = CallOf(FileCall::SET_SIZE);
    call.set_offset(static_cast<std::uint64_t>(wanted.st_size));
    // A truncation sets the times itself.
    SSI_TRY(file != nullptr ? MountCalls::CallOn(*file, call)
                            : calls.CallOn(id, call));
  } else if (has(FUSE_SET_ATTR_ATIME | FUSE_SET_ATTR_MTIME)) {
    FileCall call = CallOf(FileCall::SET_TIMES);
    SetTime(wanted.st_atim, has(FUSE_SET_ATTR_ATIME),
            has(FUSE_SET_ATTR_ATIME_NOW), *call.mutable_accessed());
    SetTime(wanted.st_mtim, has(FUSE_SET_ATTR_MTIME),
            has(FUSE_SET_ATTR_MTIME_NOW), *call.mutable_modified());
    SSI_TRY(calls.CallOn(id, std::move(call)));
  }
  return {};
}

void OpenInode(fuse_req_t request, fuse_ino_t id, int flags,
               fuse_file_info* info) {
  MountCalls& calls = CallsOf(request);
  if (auto file = calls.Open(id, flags); !HasFailed(request, file)) {
    Keep(*std::move(file), info);
    if (::fuse_reply_open(request, info) != 0) {
      Close(calls, id, info);
    }
  }
}

void CreateFile(fuse_req_t request, fuse_ino_t parent, const char* name,
                mode_t mode, fuse_file_info* info) {
  MountCalls& calls = CallsOf(request);
  if (auto made = calls.Create({parent, name}, info->flags, mode);
      !HasFailed(request, made)) {
    auto& [entry, file] = *made;
    Keep(std::move(file), info);
    if (const fuse_entry_param parameters = ParametersOf(entry);
        ::fuse_reply_create(request, &parameters, info) != 0) {
      Close(calls, entry.id, info);
      calls.inodes().Forget(entry.id, 1);
    }
  }
}

void MakeNode(fuse_req_t request, fuse_ino_t parent, const char* name,
              mode_t mode, dev_t /*device*/) {
  MountCalls& calls = CallsOf(request);
  const auto made = S_ISREG(mode)
                        ? calls.Create({parent, name}, O_WRONLY | O_EXCL, mode)
                        : FailErrno(ENOSYS, "create a special file");
  if (made) {
    calls.Close(made->first.id, made->second);
    calls.inodes().Forget(made->first.id, 1);
  }
  ReplyWithNewEntry(request, {parent, name}, made);
}

void ListDirectory(fuse_req_t request, fuse_ino_t id, std::size_t size,
                   off_t offset, fuse_file_info* info) {
  const auto listed = CallsOf(request).List(id, *FileOf(info), size, offset);
  if (HasFailed(request, listed)) {
    return;
  }
  std::vector<char> buffer(size + 1);
  std::size_t used = 0;
  for (const MountCalls::Listed& entry : *listed) {
    const std::size_t needed =
        ::fuse_add_direntry(request, &buffer[used], size - used,
                            entry.name.c_str(), &entry.info, entry.next);
    if (needed > size - used) {
      break;
    }
    used += needed;
  }
  ::fuse_reply_buf(request, buffer.data(), used);
}

// A migration interrupts a thread through ptrace(2). After any other signal,
// the writer should still learn how the migration ends.
bool IsBeingStopped(fuse_req_t request) {
  const HostPid writer{::fuse_req_ctx(request)->pid};
  return ::fuse_req_interrupted(request) != 0 &&
         StatusNumber(ReadStatus(writer), "TracerPid") != 0U;
}

void WriteToFile(fuse_req_t request, fuse_ino_t id, const char* data,
                 std::size_t size, off_t offset, fuse_file_info* info) {
  MountCalls& calls = CallsOf(request);
  const OpenFile& file = *FileOf(info);
  const auto written =
      file.node ? MountCalls::Write(file, {data, size}, offset, info->flags)
                : calls.WriteOwn(id, {data, size},
                                 [request] { return IsBeingStopped(request); });
  if (!HasFailed(request, written)) {
    ::fuse_reply_write(request, *written);
  }
}

void AddInodeOperations(fuse_lowlevel_ops& operations) {
  operations.forget = [](fuse_req_t request, fuse_ino_t id,
                         std::uint64_t lookups) {
    CallsOf(request).inodes().Forget(id, lookups);
    ::fuse_reply_none(request);
  };
  operations.getattr = ReplyWithAttributes;
  operations.setattr = [](fuse_req_t request, fuse_ino_t id,
                          struct stat* wanted, int which,
                          fuse_file_info* info) {
    if (!HasFailed(request, ChangeAttributes(CallsOf(request), id, *wanted,
                                             which, FileOf(info)))) {
      ReplyWithAttributes(request, id, nullptr);
    }
  };
  operations.readlink = [](fuse_req_t request, fuse_ino_t id) {
    if (const auto target = CallsOf(request).ReadLink(id);
        !HasFailed(request, target)) {
      ::fuse_reply_readlink(request, target->c_str());
    }
  };
  operations.statfs = [](fuse_req_t request, fuse_ino_t id) {
    if (const auto system = CallsOf(request).Measure(id);
        !HasFailed(request, system)) {
      ::fuse_reply_statfs(request, &*system);
    }
  };
  operations.access = [](fuse_req_t request, fuse_ino_t id, int mode) {
    ReplyWithStatus(request, CallsOf(request).CallOn(
                                 id, CallWithMode(FileCall::MAY_USE,
                                                  static_cast<mode_t>(mode))));
  };
}

void AddEntryOperations(fuse_lowlevel_ops& operations) {
  operations.lookup = [](fuse_req_t request, fuse_ino_t parent,
                         const char* name) {
    ReplyWithEntry(request, CallsOf(request).LookUp({parent, name}));
  };
  operations.create = CreateFile;
  operations.mknod = MakeNode;
  operations.mkdir = [](fuse_req_t request, fuse_ino_t parent, const char* name,
                        mode_t mode) {
    ReplyWithNewEntry(
        request, {parent, name},
        CallsOf(request).CallOn(Name{parent, name},
                                CallWithMode(FileCall::MAKE_DIRECTORY, mode)));
  };
  operations.symlink = [](fuse_req_t request, const char* target,
                          fuse_ino_t parent, const char* name) {
    FileCall call = CallOf(FileCall::MAKE_LINK);
    call.set_other(target);
    ReplyWithNewEntry(request, {parent, name},
                      CallsOf(request).CallOn(Name{parent, name}, call));
  };
  operations.link = [](fuse_req_t request, fuse_ino_t id, fuse_ino_t parent,
                       const char* name) {
    ReplyWithNewEntry(request, {parent, name},
                      CallsOf(request).Link(id, {parent, name}));
  };
  operations.unlink = [](fuse_req_t request, fuse_ino_t parent,
                         const char* name) {
    ReplyWithStatus(request, CallsOf(request).Remove({parent, name}));
  };
  operations.rmdir = [](fuse_req_t request, fuse_ino_t parent,
                        const char* name) {
    ReplyWithStatus(
        request, CallsOf(request).CallOn(Name{parent, name},
                                         CallOf(FileCall::REMOVE_DIRECTORY)));
  };
  operations.rename = [](fuse_req_t request, fuse_ino_t parent,
                         const char* name, fuse_ino_t new_parent,
                         const char* new_name, unsigned flags) {
    ReplyWithStatus(
        request,
        CallsOf(request).Rename({parent, name}, {new_parent, new_name}, flags));
  };
}

void AddFileOperations(fuse_lowlevel_ops& operations) {
  operations.open = [](fuse_req_t request, fuse_ino_t id,
                       fuse_file_info* info) {
    OpenInode(request, id, info->flags, info);
  };
  operations.opendir = [](fuse_req_t request, fuse_ino_t id,
                          fuse_file_info* info) {
    OpenInode(request, id, O_RDONLY | O_DIRECTORY, info);
  };
  operations.readdir = ListDirectory;
  operations.read = [](fuse_req_t request, fuse_ino_t, std::size_t size,
                       off_t offset, fuse_file_info* info) {
    BeginServing(request);
    if (const auto bytes = MountCalls::Read(*FileOf(info), size, offset);
        !HasFailed(request, bytes)) {
      ::fuse_reply_buf(request, bytes->data(), bytes->size());
    }
  };
  operations.write = WriteToFile;
  operations.fallocate = [](fuse_req_t request, fuse_ino_t, int mode,
                            off_t offset, off_t length, fuse_file_info* info) {
    BeginServing(request);
    FileCall call = CallWithMode(FileCall::ALLOCATE, static_cast<mode_t>(mode));
    call.set_offset(static_cast<std::uint64_t>(offset));
    call.set_length(static_cast<std::uint64_t>(length));
    ReplyWithStatus(request, MountCalls::CallOn(*FileOf(info), call));
  };
  operations.fsync = [](fuse_req_t request, fuse_ino_t, int,
                        fuse_file_info* info) {
    BeginServing(request);
    ReplyWithStatus(request,
                    MountCalls::CallOn(*FileOf(info), CallOf(FileCall::SYNC)));
  };
  operations.fsyncdir = operations.fsync;
  // The kernel writes a mapping's pages before this, so before locks end.
  operations.flush = [](fuse_req_t request, fuse_ino_t id,
                        fuse_file_info* info) {
    CallsOf(request).locks().OnClose(id, *FileOf(info), info->lock_owner);
    ::fuse_reply_err(request, 0);
  };
  operations.release = [](fuse_req_t request, fuse_ino_t id,
                          fuse_file_info* info) {
    Close(CallsOf(request), id, info);
    ::fuse_reply_err(request, 0);
  };
  operations.releasedir = operations.release;
}

RangeLock RangeLockOf(const struct flock& lock, const fuse_file_info* info) {
  return {.owner = info->lock_owner,
          .type = lock.l_type,
          .range = ByteRange::Of(lock.l_start, lock.l_len),
          .pid = lock.l_pid};
}

void AddLockOperations(fuse_lowlevel_ops& operations) {
  operations.getlk = [](fuse_req_t request, fuse_ino_t id, fuse_file_info* info,
                        struct flock* lock) {
    if (const auto held = CallsOf(request).locks().Test(
            id, *FileOf(info), RangeLockOf(*lock, info));
        !HasFailed(request, held)) {
      lock->l_type = held->type;
      lock->l_start = held->range.first;
      lock->l_len = held->range.Length();
      lock->l_pid = held->pid;
      ::fuse_reply_lock(request, lock);
    }
  };
  operations.setlk = [](fuse_req_t request, fuse_ino_t id, fuse_file_info* info,
                        struct flock* lock, int waits) {
    ReplyWithStatus(request,
                    CallsOf(request).locks().SetRange(
                        id, *FileOf(info), RangeLockOf(*lock, info),
                        waits != 0 ? InterruptionOf(request) : nullptr));
  };
  operations.flock = [](fuse_req_t request, fuse_ino_t id, fuse_file_info* info,
                        int operation) {
    ReplyWithStatus(
        request,
        CallsOf(request).locks().SetWhole(
            id, *FileOf(info), operation & ~LOCK_NB,
            (operation & LOCK_NB) == 0 ? InterruptionOf(request) : nullptr));
  };
}

// Each call that waits for a node or a lock occupies a thread, and readahead a
// place in the kernel's queue. With libfuse's defaults, about ten of them would
// stall the calls to all other nodes.
constexpr unsigned kMaxWaitingCalls = 16'384;
constexpr unsigned kMaxIdleThreads = 16;

// libfuse ends the session if the kernel lacks a capability that is wanted.
void Negotiate(void* /*server*/, fuse_conn_info* connection) {
  connection->want |= FUSE_CAP_AUTO_INVAL_DATA | FUSE_CAP_POSIX_LOCKS |
                      FUSE_CAP_FLOCK_LOCKS | FUSE_CAP_PARALLEL_DIROPS;
  connection->max_readahead = 1 << 20;
  connection->max_background = kMaxWaitingCalls;
}

void ServeRequests(fuse_session* session) {
  const std::unique_ptr<fuse_loop_config, void (*)(fuse_loop_config*)> config(
      ::fuse_loop_cfg_create(), &::fuse_loop_cfg_destroy);
  ::fuse_loop_cfg_set_max_threads(config.get(), kMaxWaitingCalls);
  ::fuse_loop_cfg_set_idle_threads(config.get(), kMaxIdleThreads);
  ::fuse_set_signal_handlers(session);
  (void)::fuse_session_loop_mt(session, config.get());
  ::fuse_remove_signal_handlers(session);
}

}  // namespace

Status Mount(MountOptions options) {
  RetainFreedMemory();
  RaiseFileLimit();  // each waiting call has a connection
  MountState mounted(options.ask, options.explain);
  wire::Request request;
  request.mutable_nodes();
  SSI_ASSIGN(const wire::Response answer, options.ask(request));
  const std::string& source = answer.nodes().mount_source();
  MountCalls calls(mounted, answer.nodes().nodes(0).info().name(),
                   options.mappings);
  Server server{calls};
  std::array<std::string, 3> words = {
      "ssi", "-o", "subtype=ssi,fsname=" + (source.empty() ? "ssi" : source)};
  std::array<char*, 4> arguments = {words[0].data(), words[1].data(),
                                    words[2].data(), nullptr};
  fuse_args args = FUSE_ARGS_INIT(3, arguments.data());
  fuse_lowlevel_ops operations{};
  operations.init = Negotiate;
  AddInodeOperations(operations);
  AddEntryOperations(operations);
  AddFileOperations(operations);
  AddLockOperations(operations);
  const std::unique_ptr<fuse_session, void (*)(fuse_session*)> session(
      ::fuse_session_new(&args, &operations, sizeof operations, &server),
      &::fuse_session_destroy);
  ::fuse_opt_free_args(&args);
  if (!session) {
    return Fail(ErrorCode::kSystem, "cannot create a FUSE file system");
  }
  server.session = session.get();
  if (::fuse_session_mount(session.get(), options.directory.c_str()) != 0) {
    return Fail(ErrorCode::kUnsupported,
                "cannot mount on {}: this requires the fuse3 package and a "
                "directory that you own (see file_server in ssictl check)",
                options.directory);
  }
  if (::fuse_daemonize(options.foreground ? 1 : 0) == 0) {
    // Signals must interrupt libfuse's loop, so the reporter blocks them.
    const std::jthread reporter([&](const std::stop_token& stop) {
      sigset_t all;
      sigfillset(&all);
      ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
      mounted.waits().Run(stop, options.ask);
    });
    ServeRequests(session.get());
  }
  ::fuse_session_unmount(session.get());
  return {};
}

}  // namespace ssi::mfs
