#include "fs/away/file_mapper.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <limits>

#include <spdlog/spdlog.h>

#include "fs/away/home_file_fetcher.h"
#include "fs/away/local_files.h"
#include "migration/image_wire.h"
#include "process/kernel.h"
#include "process/procfs/private_memory.h"
#include "process/tracing/tracee.h"
#include "proto/message.h"
#include "proto/session_frames.h"
#include "supervisor/reserved_fds.h"

namespace ssi {

namespace {
constexpr std::size_t kMaxReasonLength = 200;

constexpr std::size_t kLengthArgument = 1;
constexpr std::size_t kProtArgument = 2;
constexpr std::size_t kFlagsArgument = 3;
constexpr std::size_t kFdArgument = 4;
constexpr std::size_t kOffsetArgument = 5;

}  // namespace

bool FileMapper::Shared() const {
  return (call_.args[kFlagsArgument] & MAP_TYPE) == MAP_SHARED;
}

void FileMapper::Begin(GuestThreadInterface& thread, const Notification& call) {
  waiting_.push_back({&thread, call});
  BeginNext();
}

void FileMapper::BeginNext() {
  while (step_ == Step::kIdle && !waiting_.empty()) {
    thread_ = waiting_.front().thread;
    call_ = waiting_.front().call;
    waiting_.pop_front();
    if (call_.number == SYS_mremap) {
      BeginRemap();
    } else if (call_.number == SYS_process_madvise) {
      BeginAdvise();
    } else {
      BeginMap();
    }
  }
}

// Returns to idle. The thread has been or is about to be answered.
void FileMapper::End() {
  step_ = Step::kIdle;
  thread_ = nullptr;
  pin_ = nullptr;
}

void FileMapper::OnThreadGone(HostPid thread) {
  std::erase_if(waiting_, [thread](const Waiting& waiting) {
    return waiting.call.thread == thread;
  });
  if (Busy() && call_.thread == thread) {
    ++*id_;
    End();
    BeginNext();
  }
}

void FileMapper::BeginMap() {
  if (Shared() && (call_.args[kProtArgument] & PROT_WRITE) != 0) {
    ComeHome("shared memory must be mapped at home");
    return;
  }
  if (call_.args[kOffsetArgument] % kPageSize != 0) {
    Refuse(-EINVAL);
    return;
  }
  std::uint64_t size = PageUp(call_.args[kLengthArgument]);
  needed_ = {call_.args[kOffsetArgument], size};
  if (IsPartOfLast()) {
    Need();
  } else {
    Ask();
  }
}

// The dynamic loader maps a whole file and then maps each segment over it.
bool FileMapper::IsPartOfLast() const {
  return last_ && !Shared() && guest_.HasOneThread() &&
         (call_.args[kFlagsArgument] & MAP_FIXED) != 0 &&
         call_.args[kFdArgument] == last_->args[kFdArgument] &&
         call_.args[0] - last_->address < last_->args[kLengthArgument] &&
         needed_.address + needed_.size <= PageUp(file_.size);
}

// Guest must be notified of each new file, and of executable mappings, which it
// may have to patch.
bool FileMapper::MustReportMapping() const {
  return !last_ || (call_.args[kProtArgument] & PROT_EXEC) != 0;
}

void FileMapper::BeginRemap() {
  last_.reset();
  if (call_.args[2] <= call_.args[1] || !FindGrown()) {
    ContinueInKernel();
  } else if (file_.inode == 0) {
    ComeHome("it extends a mapping of a deleted file");
  } else {
    Need();
  }
}

void FileMapper::BeginAdvise() {
  file_ = {};
  last_.reset();
  auto self = PidFdOpen(Raw(guest_.pid()));
  if (self) {
    Map(self->get());
  } else {
    Refuse(-ESRCH);
  }
}

// Returns the index of the call's fd argument.
std::size_t FileMapper::Argument() const {
  return call_.number == SYS_process_madvise ? 0 : kFdArgument;
}

void FileMapper::ContinueInKernel() {
  GuestThreadInterface& thread = *thread_;
  End();
  thread.ContinueInKernel();
}

// Finds the file behind the mapping that mremap grows, and the range needed
// from it. Returns false if no data can be missing.
bool FileMapper::FindGrown() {
  if (std::ranges::none_of(guest_.mapped_files(), [this](const auto& file) {
        return guest_.local_files().Partial(file);
      })) {
    return false;
  }
  const auto vma = VmaFinder().At(guest_.pid(), call_.args[0]);
  const MappedFile* file = vma ? guest_.FileOf(*vma) : nullptr;
  if (file == nullptr || file->at_home) {
    return false;
  }
  file_ = *file;
  needed_ = {vma->offset + (call_.args[0] - vma->start), PageUp(call_.args[2])};
  return true;
}

void FileMapper::Ask() {
  step_ = Step::kAsking;
  last_.reset();
  wire::MapFileRequest request;
  request.set_id(++*id_);
  request.set_fd(static_cast<std::int32_t>(call_.args[kFdArgument]));
  request.set_shared(Shared());
  request.set_offset(needed_.address);
  request.set_size(static_cast<std::uint32_t>(std::min<std::uint64_t>(
      needed_.size, std::numeric_limits<std::uint32_t>::max())));
  if (const auto bytes = proto::EncodeMessage(request)) {
    guest_.Send(proto::session::kMapFile, table_.HasChannel() ? 1 : 0,
                {*bytes});
  }
}

Status FileMapper::OnReply(const wire::MapFileReply& reply) {
  if (reply.id() < *id_) {
    return {};  // for a thread that has exited
  }
  if (reply.id() != *id_ || step_ != Step::kAsking) {
    return Fail(ErrorCode::kProtocol, "unexpected map reply");
  }
  if (!reply.come_home().empty()) {
    ComeHome(reply.come_home().substr(0, kMaxReasonLength));
  } else if (reply.error() != 0) {
    Refuse(-std::clamp(reply.error(), 1, 4095));
  } else if (reply.zero()) {
    MapZero();
  } else {
    file_ = migration::FileFromWire(reply.file());
    Need();
  }
  BeginNext();
  return {};
}

// Fetches the missing parts of `needed_`, then lets the call proceed.
void FileMapper::Need() {
  needed_.size = needed_.address >= file_.size
                     ? 0
                     : std::min(needed_.size, file_.size - needed_.address);
  LocalFiles& files = guest_.local_files();
  auto there = files.Prepare(file_, {needed_});
  if (!there) {
    GiveUp(there.error());
    return;
  }
  pin_ = files.PinOf(file_);
  if (*there || needed_.size == 0) {
    Done();
    return;
  }
  auto to = Duplicate(files.Find(file_)->get());
  if (!to) {
    GiveUp(to.error());
    return;
  }
  step_ = Step::kFetching;
  files.home().Fill(
      file_.version, needed_, std::make_shared<const UniqueFd>(*std::move(to)),
      [this, weak = std::weak_ptr(id_), id = ++*id_](const Status& status) {
        if (const auto now = weak.lock(); now && *now == id) {
          OnFetched(status);
        }
      });
}

void FileMapper::OnFetched(const Status& status) {
  if (status) {
    guest_.local_files().Filled(file_, {needed_});
    Done();
  } else {
    GiveUp(status.error());
  }
  BeginNext();
  guest_.OnFilesReady();
}

void FileMapper::Done() {
  if (call_.number == SYS_mremap) {
    ContinueInKernel();
  } else if (guest_.local_files().IsServed(file_) &&
             (locks_future_ || (call_.args[kFlagsArgument] &
                                (MAP_POPULATE | MAP_LOCKED)) != 0)) {
    // The event loop waits for an injected mmap, and so could not accept the
    // connection on which the pages arrive.
    ComeHome(
        "it populates or locks a mapping of a large file on the home node");
  } else {
    Map(guest_.local_files().FindToMap(file_)->get());
  }
}

void FileMapper::MapZero() {
  file_ = {};
  if (auto zero = Open("/dev/zero", O_RDWR)) {
    Map(zero->get());
  } else {
    GiveUp(zero.error());
  }
}

// Migrates the process home, where the mapping may succeed.
void FileMapper::GiveUp(const Error& error) {
  spdlog::warn("guest: {}", error.message);
  ComeHome(fmt::format("a file cannot be mapped there: {}", error.message));
}

void FileMapper::ComeHome(std::string_view reason) {
  GuestThreadInterface& thread = *thread_;
  End();
  thread.ComeHome(call_, reason);
}

void FileMapper::Map(int fd) {
  has_file_ = table_.IsHere(static_cast<int>(call_.args[Argument()]));
  // A call that was torn while home was asked is restarted: its stop may have
  // been reported, so that OnThreadTorn() would never follow.
  if (has_file_ && (!MustReportMapping() || thread_->IsTorn())) {
    ContinueInKernel();
    return;
  }
  auto status = has_file_ ? Status() : thread_->AddFd(fd, supervisor::kMmapFd);
  if (!status) {
    if (status.error().code == ErrorCode::kGone) {
      Refuse(kRestartNoIntr);  // the file is cached if the call restarts
    } else {
      GiveUp(status.error());
    }
    return;
  }
  step_ = Step::kMapping;
  thread_->RequestStop();
  if (!thread_->IsTorn() && has_file_) {
    thread_->ContinueInKernel();
  } else if (!thread_->IsTorn()) {
    thread_->Answer(-ENOMEM);
  }
}

void FileMapper::OnThreadStopped(HostPid thread) {
  if (step_ != Step::kMapping || call_.thread != thread) {
    return;
  }
  if (auto registers = Tracee(thread).GetRegisters()) {
    if (!has_file_) {
      registers->FinishCall(InjectMapCall());
      (void)Tracee(thread).SetRegisters(*registers);
    }
    Mapped(registers->result());
    End();
    BeginNext();
  }
}

void FileMapper::OnThreadTorn(HostPid thread) {
  if (step_ != Step::kMapping || call_.thread != thread) {
    return;
  }
  const std::int64_t value = InjectMapCall();
  Mapped(value);
  Refuse(value);
  BeginNext();
}

std::int64_t FileMapper::InjectMapCall() {
  CallArgs args = call_.args;
  args[Argument()] = has_file_ ? args[Argument()] : supervisor::kMmapFd;
  const auto result = guest_.Inject(
      call_.thread, static_cast<std::uint64_t>(call_.number), args);
  if (!result) {
    spdlog::error("guest: injected call: {}", result.error().message);
  } else if (!has_file_) {
    (void)guest_.Inject(call_.thread, SYS_close, {args[Argument()]});
  }
  return result.value_or(-ENOMEM);
}

void FileMapper::Mapped(std::int64_t result) {
  if (result > 0 && file_.id != 0 && MustReportMapping()) {
    const auto address = static_cast<std::uint64_t>(result);
    guest_.OnMapped(address, file_);
    last_ = last_ || Shared() ? last_ : Last{call_.args, address};
  }
}

void FileMapper::Refuse(std::int64_t result) {
  GuestThreadInterface& thread = *thread_;
  End();
  thread.Answer(result);
}

}  // namespace ssi
