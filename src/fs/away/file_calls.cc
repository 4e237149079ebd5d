#include "fs/away/file_calls.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/files.h"
#include "fs/shared/file_stat.h"
#include "process/descriptors/async_write.h"
#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/procfs/private_memory.h"
#include "proto/session_frames.h"
#include "supervisor/call_table.h"

namespace ssi {

using supervisor::FileUse;

namespace {

// Whether any message of the call has control data, which can carry fds.
bool HasControl(const Notification& call) {
  constexpr std::uint64_t kMaxMessages = 1024;  // UIO_MAXIOV
  const std::uint64_t count =
      call.number == SYS_sendmmsg ? std::min(call.args[2], kMaxMessages) : 1;
  const std::size_t step =
      call.number == SYS_sendmmsg ? sizeof(mmsghdr) : sizeof(msghdr);
  for (std::uint64_t i = 0; i < count; ++i) {
    auto message =
        ReadObject<msghdr>(call.thread, RemoteAddr{call.args[1] + i * step});
    if (!message || message->msg_controllen != 0) {
      return true;
    }
  }
  return false;
}

}  // namespace

FileCalls::~FileCalls() {
  if (file_call_.use == FileUse::kSetsPathState) {
    files_.names().EndChange();
  }
}

// ---- routing ----------------------------------------------------------------

bool FileCalls::WaitsForFastPath(const Notification& call) {
  files_.fences().OnThreadSeen(call.thread);
  traced_ = traced_ == Traced::kToNotify ? Traced::kNotified : Traced::kNo;
  const FastPath::Next next = files_.fast_path().OnNotified(call, thread_);
  if (next == FastPath::Next::kStops) {
    thread_.Answer(kRestartNoIntr);
  } else if (next == FastPath::Next::kStopAllThreads) {
    RestartWhenAllStopped(call.thread);
  }
  return next != FastPath::Next::kNothing;
}

// Restarts the call once all threads have stopped.
void FileCalls::RestartWhenAllStopped(HostPid thread) {
  files_.Leave(FileTable::kNone, thread,
               [this] { thread_.Answer(kRestartNoIntr); });
}

// Deferred opens are replayed at home before any call is forwarded there.
bool FileCalls::OnDeferred() {
  using supervisor::CallClass;
  const CallClass made =
      supervisor::Decide(call_.number, call_.args, HomePid{}).call_class;
  if (made == CallClass::kLocal || made == CallClass::kLocalTold) {
    return false;
  }
  const int fd = file_call_.number;
  const FileUse use = file_call_.use;
  if (supervisor::IsDataCall(use) && files_.deferred().Has(fd)) {
    ExecuteInOrder();
    return true;
  }
  if (supervisor::IsDataCall(use) &&
      table_.StateOf(fd) >= FileTable::State::kWriteBehind) {
    return false;
  }
  const bool may_stay = supervisor::IsPathCall(use) || use == FileUse::kLists ||
                        (use == FileUse::kMoves && MayMoveLocally());
  if (!(may_stay ? Route() : OnControl())) {
    RestartWhenAllStopped(call_.thread);
  }
  return true;
}

bool FileCalls::IsLocal(int fd) const {
  return table_.IsHere(fd) || files_.deferred().Has(fd);
}

bool FileCalls::IsInMount(int fd) const {
  return table_.AreaOf(fd) == Area::kMount ||
         files_.deferred().AreaOf(fd) == Area::kMount;
}

FileTable::Opened FileCalls::OpenedOf(int fd) const {
  const auto deferred = files_.deferred().Find(fd);
  if (deferred) {
    return deferred->opened;
  }
  return table_.IsHere(fd) ? table_.OpenedOf(fd) : nullptr;
}

void FileCalls::SendHome() {
  if (files_.deferred().Any()) {
    RestartWhenAllStopped(call_.thread);
  } else if (files_.guest().IsFreezing()) {
    thread_.Answer(kRestartNoIntr);  // it may be too late to cancel the call
  } else {
    thread_.SendHome(call_);
  }
}

bool FileCalls::Take(const Notification& call) {
  Follow(call);
  if (files_.deferred().Any() && OnDeferred()) {
    return true;
  }
  const auto some = FilesToReturn();
  if (!some) {
    return Route();
  }
  files_.Leave(*some, call_.thread, [this] {
    if (file_call_.use == FileUse::kLeases) {
      table_.CloseHidden();  // F_SETLEASE would fail if it is open here too
    }
    thread_.Answer(kRestartNoIntr);
  });
  return true;
}

// Finishes the thread's previous call, and drops the cached state that the new
// call may invalidate.
void FileCalls::Follow(const Notification& call) {
  SharedPaths& names = files_.names();
  table_.EndCloses(call.thread);
  if (file_call_.use == FileUse::kSetsPathState) {
    names.EndChange();
  }
  call_ = call;
  is_fenced_ = false;
  file_call_ = supervisor::FileCallOf(call.number, call.args);
  if (call.number == SYS_mlockall && (call.args[0] & MCL_FUTURE) != 0) {
    files_.mapper().OnLockFuture();
  }
  if (file_call_.use != FileUse::kMaps) {
    files_.mapper().OnOtherCall();
  }
  auto forget = [&](int first, int last) {
    table_.ForgetWrites(first, last);
    table_.SetCloseOnExec(first, last, std::nullopt);
    names.Forget(first, last);
    files_.deferred().Forget(first, last);
  };
  if (file_call_.use == FileUse::kSetsPathState) {
    names.BeginChange();
  } else if (file_call_.use == FileUse::kWatches) {
    names.LeaveToHome();  // home's kernel only reports changes made there
  } else if (file_call_.use == FileUse::kCloses && file_call_.number >= 0) {
    forget(file_call_.number, file_call_.other);
  } else if (file_call_.use == FileUse::kCopies && file_call_.other >= 0) {
    forget(file_call_.other, file_call_.other);
  } else if (file_call_.use == FileUse::kSetsFlags) {
    table_.ForgetWrites(file_call_.number, file_call_.number);
  } else if (file_call_.use == FileUse::kLimits ||
             file_call_.use == FileUse::kMaps) {
    // Home is asked again: it allows no write-behind to a mapped file.
    table_.ForgetWrites(0, supervisor::kFdUpperBound);
  }
  files_.fast_path_directories().Follow();
}

// Returns the files to hand back to home before the call is restarted.
std::optional<FileTable::Selection> FileCalls::FilesToReturn() const {
  if (table_.StateOf(file_call_.itself) == FileTable::State::kCached) {
    return FileTable::File(file_call_.itself);
  }
  if (file_call_.use == FileUse::kMoves && table_.IsHere(file_call_.number) &&
      table_.IsHere(file_call_.other) && !MayMoveLocally()) {
    return FileTable::kAll;
  }
  if (file_call_.use == FileUse::kTakes &&
      table_.HasPosition(file_call_.number)) {
    return FileTable::File(file_call_.number);
  }
  if (file_call_.use == FileUse::kLeases &&
      table_.Has(file_call_.number, file_call_.number)) {
    return FileTable::kAll;
  }
  if (file_call_.use == FileUse::kPasses &&
      !table_.FdsOf(FileTable::kWithPosition).empty() && HasControl(call_)) {
    return FileTable::kWithPosition;
  }
  return std::nullopt;
}

bool FileCalls::Route() {
  if (supervisor::IsDataCall(file_call_.use)) {
    return OnData();
  }
  if (supervisor::IsPathCall(file_call_.use)) {
    return OnPathCall();
  }
  switch (file_call_.use) {
    case FileUse::kMoves:
      return OnMove();
    case FileUse::kSetsFlags:
      return OnFlags();
    case FileUse::kCloses:
      return OnClose();
    case FileUse::kCopies:
      return OnCopy();
    case FileUse::kLists:
      return OnList();
    case FileUse::kAtHome:
      return OnControl();
    case FileUse::kControls:
      if (OnControl()) {
        return true;
      }
      SendOffset(file_call_.number);
      return false;
    case FileUse::kOpens:
      BeforeOpen();
      SendOffsetForFdinfo();
      return false;
    default:
      return false;
  }
}

void FileCalls::OnHomeResult(std::int64_t result) {
  files_.deferred().OnMade(call_, file_call_, result);
  if (file_call_.use == FileUse::kOpens) {
    OnOpened(result);
    return;
  }
  if (file_call_.use == FileUse::kLimits && files_.guest().IsSizeLimited()) {
    Leave(FileTable::kWithPosition, result);
    return;
  }
  if (file_call_.use == FileUse::kLooks && result == 0) {
    files_.fast_path_directories().OnStatResult(call_);
  }
  if (file_call_.use == FileUse::kCopies && result >= 0) {
    files_.names().Copy(file_call_.number, static_cast<int>(result));
  }
  thread_.Answer(result);
}

void FileCalls::ExecuteLocally() {
  files_.fast_path().CountMissed();
  thread_.Count(call_, GuestThreadInterface::Made::kHere);
  thread_.ContinueInKernel();
}

void FileCalls::Ask(Finish finish) {
  auto follow = [this, finish = std::move(finish)](std::int64_t result) {
    files_.deferred().OnMade(call_, file_call_, result);
    finish(result);
  };
  if (!thread_.Ask(call_.number, call_.args, std::move(follow))) {
    thread_.SendHome(call_);
  }
}

// Hands the files back to home, then answers the thread with `result`.
void FileCalls::Leave(FileTable::Selection some, std::int64_t result) {
  if (table_.FdsOf(some).empty()) {
    thread_.Answer(result);
  } else {
    files_.Leave(some, call_.thread,
                 [this, result] { thread_.Answer(result); });
  }
}

void FileCalls::SendOffset(int fd) {
  if (table_.HasPosition(fd)) {
    thread_.Tell(files_.PositionOf(fd));
  }
}

// Before a close, sends the offsets of files that other processes use later.
void FileCalls::SendAwaitedOffsets(int first, int last) {
  for (int fd : table_.Files()) {
    if (first <= fd && fd <= last && table_.FileOf(fd).awaited) {
      SendOffset(fd);
    }
  }
}

// Sends a file's offset to home before the process opens its fdinfo in /proc.
// Whatever the path to that file, its last component is the fd.
void FileCalls::SendOffsetForFdinfo() {
  if (table_.FdsOf(FileTable::kWithPosition).empty()) {
    return;
  }
  const std::string path =
      ReadPath(call_.thread, RemoteAddr{file_call_.path}).value_or("");
  if (auto fd = ParseNumber<int>(path.substr(path.rfind('/') + 1))) {
    SendOffset(*fd);
  }
}

// ---- data -------------------------------------------------------------------

bool FileCalls::OnData() {
  if (!table_.IsHere(file_call_.number)) {
    return file_call_.use == FileUse::kWrites && file_call_.is_plain &&
           TryWriteBehind();
  }
  if (call_.number == SYS_fadvise64 &&
      static_cast<int>(call_.args[3]) == POSIX_FADV_DONTNEED &&
      table_.StateOf(file_call_.number) == FileTable::State::kCached) {
    SendHome();  // on NFS, this is a way to see another client's changes
    return true;
  }
  if (traced_ == Traced::kNo && files_.WouldLetThrough(file_call_.number) &&
      IsWorthReturningHome()) {
    thread_.ComeHome(
        call_, "to get native access to its open files when it migrates again");
  } else {
    ExecuteInOrder();
  }
  return true;
}

// A notification costs 15 us; migrating home and back costs about 25 ms plus
// 1.7 ms per megabyte. A process that has spent the cost of three such trips on
// notifications is assumed to continue that way.
bool FileCalls::IsWorthReturningHome() const {
  constexpr std::uint64_t kMinCalls = 5000;
  constexpr std::uint64_t kCallsPerMegabyte = 340;
  const std::uint64_t calls = table_.CountNotified(file_call_.number);
  return calls > kMinCalls &&
         calls > kMinCalls + kCallsPerMegabyte *
                                 (PrivateMemoryOf(files_.guest().pid()) >> 20);
}

// Sends the write in a frame that gets no reply (fs/home/write_behind.h).
// Returns false if the write must be synchronous.
bool FileCalls::TryWriteBehind() {
  const bool positioned = call_.number == SYS_pwrite64;
  const std::uint64_t size = call_.args[2];
  if (size == 0 || size > AsyncWrite::kMaxWriteSize ||
      thread_.IsResumedWrite() ||
      (positioned && static_cast<std::int64_t>(call_.args[3]) < 0)) {
    return false;
  }
  const auto write = table_.OnWrite(file_call_.number, size);
  if (write == FileTable::Write::kAsk) {
    files_.guest().Send(proto::session::kAskWriteBehind,
                        static_cast<std::uint64_t>(file_call_.number), {{}});
  }
  if (write != FileTable::Write::kPost) {
    return false;
  }
  if (files_.order().untrapped().releases) {
    const bool restarts = files_.fences().CountWait({.releases = true});
    if (restarts) {
      RestartWhenAllStopped(call_.thread);
    }
    return restarts;
  }
  std::vector<std::byte> data(size);
  if (!ReadMemory(call_.thread, RemoteAddr{call_.args[1]}, data)) {
    return false;
  }
  files_.order().OnWriteBehind();
  AsyncWrite head;
  head.number = file_call_.number;
  head.offset = positioned ? call_.args[3] : AsyncWrite::kAtPosition;
  files_.guest().Send(proto::session::kWrite, 0,
                      {std::as_bytes(std::span(&head, 1)), data});
  files_.fast_path().CountMissed();
  files_.ring().Offer();
  thread_.Count(call_, GuestThreadInterface::Made::kWriteBehind);
  thread_.Answer(static_cast<std::int64_t>(size));
  return true;
}

// The mount is one file system, whatever this node has.
bool FileCalls::MayMoveLocally() const {
  const int one = file_call_.number;
  const int other = file_call_.other;
  if (!IsLocal(one) || !IsLocal(other) ||
      table_.StateOf(file_call_.itself) == FileTable::State::kCached) {
    return false;
  }
  const auto device_of = [this](int fd) {
    const FileTable::Opened opened = OpenedOf(fd);
    return StatFile(opened ? opened->get() : -1)
        .value_or(FileStat())
        .file_system;
  };
  return call_.number != SYS_copy_file_range ||
         (IsInMount(one) == IsInMount(other) &&
          (!IsInMount(one) || device_of(one) == device_of(other)));
}

// If either of the two files is at home, home copies the data and then reports
// the new offset of the local file.
bool FileCalls::OnMove() {
  if (MayMoveLocally()) {
    ExecuteInOrder();
    return true;
  }
  const int fd =
      table_.IsHere(file_call_.number) ? file_call_.number : file_call_.other;
  if (!table_.HasPosition(fd)) {
    return false;
  }
  SendOffset(fd);
  Ask([this, fd](std::int64_t result) { FetchOffset(fd, result); });
  return true;
}

void FileCalls::FetchOffset(int fd, std::int64_t result) {
  const CallArgs where = {static_cast<std::uint64_t>(fd), 0, SEEK_CUR};
  auto learn = [this, fd, result](std::int64_t position) {
    if (position >= 0 && table_.IsHere(fd)) {
      ::lseek(table_.OpenedOf(fd)->get(), position, SEEK_SET);
    }
    thread_.Answer(result);
  };
  if (IsRestart(result) || !thread_.Ask(SYS_lseek, where, learn)) {
    thread_.Answer(result);
  }
}

// ---- paths ------------------------------------------------------------------

bool FileCalls::RequestPathState() {
  const auto question = files_.names().BeginQuery(files_.directories());
  if (question) {
    files_.guest().Send(proto::session::kAskNames, *question, {{}});
  }
  return question.has_value();
}

// A directory in the table is installed already, and has a position.
void FileCalls::InstallDirectories() {
  files_.fast_path_directories().InstallDirectories(
      thread_, IsLocal(file_call_.directory) ? -1 : file_call_.directory);
}

void FileCalls::BeforeOpen() {
  before_open_ = files_.order().BeginFence();
  if (files_.fast_path().page() != nullptr && !RequestPathState()) {
    InstallDirectories();
    files_.deferred().BeforeOpen();
  }
}

// Returns false if home must execute the call.
bool FileCalls::OnPathCall() {
  // NFS keeps a removed file under another name while home has it open.
  if (call_.number == SYS_unlink || call_.number == SYS_unlinkat ||
      call_.number == SYS_rmdir) {
    files_.guest().ReleaseUnmappedData();
  }
  if (RequestPathState()) {
    return false;
  }
  InstallDirectories();
  auto found = DecodePathCall(call_, files_.names(), table_, files_.deferred());
  // Only in the mount can home open a file that has lost its name or mode.
  if (!found || (file_call_.use != FileUse::kLooks && !found->is_in_mount &&
                 files_.deferred().Any())) {
    return false;
  }
  const AccessEffects effects = EffectsOfPathCall(*found);
  if (effects.acquires && files_.fences().IsSuspended()) {
    return false;
  }
  if (WaitsForOrder(effects)) {
    return true;
  }
  if (!found->waits) {
    return DeliverPathResult(found->to, effects, found->make());
  }
  workers_.Run<std::optional<PathCall::Made>>(
      [make = found->make] {
        (void)::unshare(CLONE_FS);  // gives this thread its own umask
        return make();
      },
      [this, effects, to = found->to](const auto& made) {
        if (!DeliverPathResult(to, effects, made)) {
          SendHome();
        }
      });
  return true;
}

bool FileCalls::DeliverPathResult(RemoteAddr to, AccessEffects effects,
                                  const std::optional<PathCall::Made>& made) {
  if (!made) {
    return false;
  }
  files_.fast_path().CountMissed();
  thread_.Count(call_, GuestThreadInterface::Made::kHere);
  if (effects.acquires) {
    files_.fences().OnAcquired();
  }
  const bool written =
      made->bytes.empty() || WriteMemory(call_.thread, to, made->bytes);
  if (written && made->result == 0) {
    files_.fast_path_directories().OnStatResult(call_);
  }
  const std::int64_t result = written ? made->result : -EFAULT;
  if (effects.acquires && files_.fences().IsSuspended()) {
    AnswerAfterFence(result);  // another thread has mapped a file meanwhile
  } else {
    thread_.Answer(result);
  }
  return true;
}

}  // namespace ssi
