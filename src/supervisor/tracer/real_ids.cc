#include "supervisor/tracer/real_ids.h"

#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/unique_fd.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"
#include "process/relay_queries.h"
#include "supervisor/tracer/trapped_calls.h"

namespace ssi {

namespace {

constexpr std::array kOwnerTools = {
    "bzip2",   "chgrp",   "chown", "cp", "getfacl", "groups", "gzip",
    "id",      "install", "ls",    "mv", "pigz",    "rsync",  "sed",
    "setfacl", "stat",    "tar",   "xz", "zstd"};

int& IdProxySocket() {
  static int socket = -1;
  return socket;
}

// A call that has returned.
class FinishedCall {
 public:
  FinishedCall(HostPid thread, const Registers& registers)
      : thread_(thread), args_(registers.args()), result_(registers.result()) {}

  // Returns the result that the call would have had outside the namespace.
  std::int64_t Correct(const IdNamingCall& call) {
    using enum IdCall::Kind;
    where_ = call.file;
    const std::uint64_t value = args_.at(call.value);
    if (call.kind == kSetOwner && result_ == -EINVAL) {
      SetOwner(static_cast<uid_t>(value),
               static_cast<gid_t>(args_.at(call.value + 1)));
    } else if ((call.kind == kSetAcl && result_ == -EINVAL) ||
               (call.kind == kGetAcl && result_ > 0)) {
      TransferAcl(call.kind);
    } else if (call.kind == kGetGroups && result_ > 0 && args_[0] != 0) {
      Overwrite(value, static_cast<std::size_t>(result_) * sizeof(gid_t),
                Ask({{kGetGroups}}, -1));
    } else if (call.nr == SYS_statx && result_ == 0) {
      GetOwner(value + offsetof(struct statx, stx_uid),
               value + offsetof(struct statx, stx_ino));
    } else if (call.kind == kGetOwner && result_ == 0) {
      GetOwner(value + offsetof(struct stat, st_uid),
               value + offsetof(struct stat, st_ino));
    }
    return result_;
  }

 private:
  // Returns an invalid fd on an error.
  [[nodiscard]] UniqueFd OpenFile() const {
    const auto name = ReadFileName(thread_, where_, args_);
    if (!name) {
      return {};
    }
    std::string path = name->path;
    if (constexpr std::string_view kSelf = "/proc/self/";
        path.starts_with(kSelf)) {
      path = ProcPath(thread_, path.substr(kSelf.size()));
    } else if (path.starts_with("/dev/fd/") || path.starts_with("/dev/std")) {
      return {};  // these would be ours
    } else if (!path.starts_with('/')) {
      path = (name->fd == AT_FDCWD ? ProcPath(thread_, "cwd")
                                   : FdPath(thread_, name->fd)) +
             (path.empty() ? "" : "/") + path;
    }
    return Open(path, name->follows || name->path.empty() ? O_PATH
                                                          : O_PATH | O_NOFOLLOW)
        .value_or(UniqueFd());
  }

  [[nodiscard]] std::optional<IdCall> Ask(const IdCall& call, int file) const {
    // A container has ids and paths of its own.
    if ((file < 0 && call.head.kind != IdCall::Kind::kGetGroups) ||
        ProcLink(thread_, "ns/user") !=
            ProcLink(HostPid{::getpid()}, "ns/user")) {
      return std::nullopt;
    }
    auto reply = CallIdProxy(IdProxySocket(), call, file);
    return reply ? std::optional(*std::move(reply)) : std::nullopt;
  }

  void Overwrite(std::uint64_t buffer, std::size_t size,
                 const std::optional<IdCall>& reply) const {
    if (reply && reply->data.size() == size) {
      (void)WriteMemory(thread_, RemoteAddr{buffer},
                        std::as_bytes(std::span(reply->data)));
    }
  }

  void Repeat(const IdCall& call) {
    if (const auto reply = Ask(call, OpenFile().get())) {
      result_ = -reply->head.error;
    }
  }

  void GetOwner(std::uint64_t ids_at, std::uint64_t inode_at) const {
    using Ids = std::array<unsigned, 2>;  // the user, then the group
    if (!std::ranges::contains(
            ReadObject<Ids>(thread_, RemoteAddr{ids_at}).value_or(Ids()),
            kOverflowId)) {
      return;
    }
    const UniqueFd file = OpenFile();
    struct stat info {};
    if (!file.valid() || ::fstat(file.get(), &info) != 0 ||
        ReadObject<ino_t>(thread_, RemoteAddr{inode_at}).value_or(0) !=
            info.st_ino) {
      return;
    }
    if (const auto reply = Ask({{IdCall::Kind::kGetOwner}}, file.get());
        reply && reply->head.error == 0) {
      (void)WriteObject(thread_, RemoteAddr{ids_at},
                        Ids{reply->head.owner, reply->head.group});
    }
  }

  void SetOwner(uid_t owner, gid_t group) {
    // The overflow id does not tell which one the program has meant.
    if (owner != kOverflowId && group != kOverflowId) {
      Repeat({{IdCall::Kind::kSetOwner, owner, group}});
    }
  }

  void TransferAcl(IdCall::Kind kind) {
    const auto name = ReadPath(thread_, RemoteAddr{args_[1]});
    if ((name != kAccessAcl && name != kDefaultAcl) || args_[3] == 0) {
      return;
    }
    IdCall call{{.kind = kind,
                 .is_default_acl = name == kDefaultAcl ? 1U : 0U,
                 .flags = static_cast<int>(args_[4])}};
    if (kind == IdCall::Kind::kGetAcl) {
      Overwrite(args_[2], static_cast<std::size_t>(result_),
                Ask(call, OpenFile().get()));
    } else if (args_[3] <= XATTR_SIZE_MAX) {
      call.data.resize(args_[3]);
      if (ReadMemory(thread_, RemoteAddr{args_[2]},
                     std::as_writable_bytes(std::span(call.data)))) {
        Repeat(call);
      }
    }
  }

  HostPid thread_;
  CallArgs args_;
  std::int64_t result_;
  NameArguments where_;
};

}  // namespace

void UseIdProxy(int socket) {
  IdProxySocket() = socket;
}

Result<IdCall> CallWithRealIds(const IdCall& call, int file) {
  SSI_ASSIGN(IdCall reply,
             IdProxySocket() >= 0 ? CallIdProxy(IdProxySocket(), call, file)
             : HasRelay()
                 ? AskRelay(RelayQuery::kIdCall, EncodeIdCall(call), file)
                       .and_then(DecodeIdCall)
                 : Result<IdCall>(AnswerIdCall(call, file)));
  if (reply.head.error != 0) {
    return FailErrno(reply.head.error, "read or set a file's group or ACL");
  }
  return reply;
}

bool ReadsRealIds(HostPid process) {
  return IdProxySocket() >= 0 &&
         std::ranges::contains(kOwnerTools,
                               ReadThreadName(process).value_or(""));
}

bool MayNameUnmappedIds(std::uint64_t nr) {
  return IdProxySocket() >= 0 && FindIdNamingCall(nr) != nullptr;
}

void CorrectUnmappedIds(const Tracee& thread, Registers& registers) {
  const std::int64_t result =
      FinishedCall(thread.pid(), registers)
          .Correct(*FindIdNamingCall(registers.call_number()));
  if (result != registers.result()) {
    registers.FinishCall(result);
    (void)thread.SetRegisters(registers);
  }
}

}  // namespace ssi
