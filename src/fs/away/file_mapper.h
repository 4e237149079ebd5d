// Implements mmap(2) of a home file for a remote process. Asks home which file
// the fd refers to, fetches the data that this node lacks, and maps a local
// file instead, using SECCOMP_IOCTL_NOTIF_ADDFD and a ptrace-injected call.
// FileCalls starts each mapping; Guest reports the thread's stops.
#ifndef SSI_FS_AWAY_FILE_MAPPER_H_
#define SSI_FS_AWAY_FILE_MAPPER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "fs/away/guest_interfaces.h"
#include "fs/away/local_files.h"
#include "fs/file_table.h"
#include "process/image.h"
#include "proto/session.pb.h"

namespace ssi {

// Unless the guest already has the file open, it gets the file for this one
// call under a reserved fd that the program cannot use.
//
// Owner:   the guest's RemoteFiles. One mapping at a time; others are queued.
// Threads: tracer thread only.
class FileMapper {
 public:
  FileMapper(GuestProcessInterface& guest, const FileTable& table)
      : guest_(guest), table_(table) {}

  // Handles the call that `thread` is waiting in, which is one of:
  // - mmap.
  // - mremap. If the mapping grows over file data that has not been fetched,
  //   the data is fetched before the kernel executes the call.
  // - process_madvise on the process itself, whose pidfd is at home.
  void Begin(GuestThreadInterface& thread, const Notification& call);
  // Called for any other call, which may reuse the last mapped fd.
  void OnOtherCall() { last_.reset(); }
  // After mlockall(MCL_FUTURE) the kernel populates each new mapping.
  void OnLockFuture() { locks_future_ = true; }
  Status OnReply(const wire::MapFileReply& reply);
  // Called when a thread has stopped after its mmap. Injects the real call
  // unless the kernel has already executed it.
  void OnThreadStopped(HostPid thread);
  // Called when a stop has interrupted a thread's mmap. Injects the call.
  void OnThreadTorn(HostPid thread);
  // Called when a thread has exited.
  void OnThreadGone(HostPid thread);
  [[nodiscard]] bool Busy() const { return step_ != Step::kIdle; }

 private:
  enum class Step : std::uint8_t { kIdle, kAsking, kFetching, kMapping };

  void BeginNext();
  void BeginMap();
  void BeginRemap();
  void BeginAdvise();
  [[nodiscard]] std::size_t Argument() const;
  void End();
  [[nodiscard]] bool IsPartOfLast() const;
  void Need();
  [[nodiscard]] bool FindGrown();
  void OnFetched(const Status& status);
  void Ask();
  void Done();
  void MapZero();
  void Map(int fd);
  [[nodiscard]] bool MustReportMapping() const;
  std::int64_t InjectMapCall();
  void Mapped(std::int64_t result);
  // Answers the call with `result`.
  void Refuse(std::int64_t result);
  void GiveUp(const Error& error);
  void ComeHome(std::string_view reason);
  void ContinueInKernel();
  [[nodiscard]] bool Shared() const;

  GuestProcessInterface& guest_;
  const FileTable& table_;
  Step step_ = Step::kIdle;
  struct Waiting {
    GuestThreadInterface* thread = nullptr;
    Notification call;
  };
  std::deque<Waiting> waiting_;
  GuestThreadInterface* thread_ = nullptr;  // caller of the mapping in progress
  Notification call_;
  MappedFile file_;  // id 0 for /dev/zero
  MemoryRun needed_{};
  LocalFiles::Pin pin_;  // pins file_
  // Id of the latest request. Replies to earlier requests are ignored.
  std::shared_ptr<std::uint64_t> id_ = std::make_shared<std::uint64_t>(0);
  struct Last {
    CallArgs args{};
    std::uint64_t address = 0;
  };
  std::optional<Last> last_;  // the previous mmap of file_
  bool has_file_ = false;     // the fd is already open in the guest
  bool locks_future_ = false;
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_FILE_MAPPER_H_
