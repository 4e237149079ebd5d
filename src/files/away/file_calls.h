#ifndef SSI_FILES_AWAY_FILE_CALLS_H_
#define SSI_FILES_AWAY_FILE_CALLS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "base/worker_threads.h"
#include "base/loop.h"
#include "files/away/away_files.h"
#include "files/away/name_calls.h"
#include "files/away/ties.h"
#include "supervisor/file_use.h"

namespace ssi {

// The notified calls of one thread of a guest, as far as they are on files: by
// the call table's column (supervisor/file_use.h) and by who has the descriptor
// (files/file_table.h).
//
// Owner:   the thread's AwayCalls.
// Threads: the loop's.
class FileCalls {
 public:
  FileCalls(Loop& loop, AwayFiles& files, FileCaller& thread)
      : files_(files), table_(files.table()), thread_(thread), workers_(loop) {}
  ~FileCalls();
  FileCalls(const FileCalls&) = delete;
  FileCalls& operator=(const FileCalls&) = delete;
  FileCalls(FileCalls&&) = delete;
  FileCalls& operator=(FileCalls&&) = delete;

  // Sees each call first. True where it is answered: it comes again.
  bool WaitsForFastPath(const Notification& call);
  // And then. False where it is one like any other.
  bool Take(const Notification& call);
  // FileMapper::Begin.
  void Map(const Notification& call);
  // Answers such a call, which home has made.
  void OnHomeResult(std::int64_t result);

 private:
  using Finish = FileCaller::Finish;

  void Follow(const Notification& call);
  [[nodiscard]] std::optional<FileTable::Some> InTheWay() const;
  bool Route();
  bool OnDeferred();
  void AfterStillness(HostPid thread);
  void SendHome();
  void MakeHere();
  void Ask(Finish finish);
  void Leave(FileTable::Some some, std::int64_t result);
  void TellPosition(int number);
  void TellAwaited(int first, int last);
  void TellLooker();

  bool OnData();
  [[nodiscard]] bool IsWorthAVisit() const;
  bool PostWrite();
  bool OnMove();
  void LearnPosition(int number, std::int64_t result);
  bool OnFlags();

  [[nodiscard]] bool WaitsForFilter(int first, int last);
  [[nodiscard]] bool ClosesWithoutHome() const;
  bool OnClose();
  void OnClosed(const std::vector<int>& had, std::int64_t result);
  bool OnCopy();
  void OnCopied(int copy);
  [[nodiscard]] bool Put(const FileTable::Opened& opened, int number);
  void OnOpened(std::int64_t result);

  bool AsksForNames();
  void BeforeOpen();
  bool OnName();
  bool TakeMade(RemoteAddr to, const std::optional<NameCall::Made>& made);

  AwayFiles& files_;
  FileTable& table_;
  FileCaller& thread_;
  // The one in hand, or the last.
  Notification call_;
  supervisor::FileCall does_;
  bool has_pending_close_ = false;  // home may not have made it yet
  WorkerThreads workers_;                     // for what may wait for a file server
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_FILE_CALLS_H_
