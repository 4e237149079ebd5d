#ifndef SSI_FILES_AWAY_FILE_MAPPER_H_
#define SSI_FILES_AWAY_FILE_MAPPER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "files/away/local_files.h"
#include "files/away/ties.h"
#include "files/file_table.h"
#include "process/image.h"
#include "proto/session.pb.h"

namespace ssi {

// mmap of a private file mapping while the process is away: asks home which
// file the descriptor is, gets the bytes that this node lacks, and lets the
// kernel make the guest's mmap on a file of this node. Unless the guest has
// that anyway, it is given it for just that call, under a number that it cannot
// use.
//
// Owner:   the guest's AwayFiles. One mapping at a time; the others wait.
// Threads: the tracer's.
class FileMapper {
 public:
  FileMapper(FileHolder& guest, const FileTable& table)
      : guest_(guest), table_(table) {}

  // An mmap, which `thread` waits in; or an mremap: where a mapping grows over
  // bytes of a file that have not been fetched yet, they are before the kernel
  // makes the call; or a process_madvise of its own memory, whose pidfd is at
  // home.
  void Begin(FileCaller& thread, const Notification& call);
  // The guest makes another call, which may give that number to another file.
  void OnOtherCall() { last_.reset(); }
  // After mlockall(MCL_FUTURE) the kernel populates each new mapping.
  void OnLockFuture() { locks_future_ = true; }
  Status OnReply(const wire::MapFileReply& reply);
  // A thread has stopped, behind its mmap: that is made now, unless it has
  // been.
  void OnThreadStopped(HostPid thread);
  // A thread has stopped instead of making its mmap: it is made for it.
  void OnThreadTorn(HostPid thread);
  // It has ended.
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
  [[nodiscard]] bool IsNewsToGuest() const;
  std::int64_t MakeInStop();
  void Mapped(std::int64_t result);
  // The call's answer.
  void Refuse(std::int64_t result);
  void GiveUp(const Error& error);
  void ComeHome(std::string_view reason);
  void AnswerByKernel();
  [[nodiscard]] bool Shared() const;

  FileHolder& guest_;
  const FileTable& table_;
  Step step_ = Step::kIdle;
  struct Waiting {
    FileCaller* thread = nullptr;
    Notification call;
  };
  std::deque<Waiting> waiting_;
  FileCaller* thread_ = nullptr;  // of the mapping under way
  Notification call_;
  MappedFile file_;  // id 0: it is memory, /dev/zero
  MemoryRun needed_{};
  LocalFiles::Pin pin_;  // of file_
  // Of what was asked for last; what comes for another is not waited for.
  std::shared_ptr<std::uint64_t> id_ = std::make_shared<std::uint64_t>(0);
  struct Last {
    CallArgs args{};
    std::uint64_t address = 0;
  };
  std::optional<Last> last_;  // an mmap of file_
  bool has_file_ = false;     // the guest has it under that number anyway
  bool locks_future_ = false;
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_FILE_MAPPER_H_
