// All that the files of a guest need of the guest itself (src/remote).
#ifndef SSI_FILES_AWAY_TIES_H_
#define SSI_FILES_AWAY_TIES_H_

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/change.h"
#include "proto/frame.h"
#include "supervisor/notifications.h"

namespace ssi {

class Enclosure;
class FileServer;
class LocalFiles;
struct MappedFile;
struct Vma;

// The sandbox, which the guests of a camp have in common.
class ServedSandbox {
 public:
  // Null where this node has none: this user may not open /dev/fuse.
  virtual std::shared_ptr<FileServer> Server() = 0;
  virtual Result<UniqueFd> OpenServed(std::uint64_t name) = 0;
  // Null until a guest has needed it.
  std::shared_ptr<const Enclosure>& enclosure() { return enclosure_; }
  // Where a C library has made calls for the gate, by the offsets in its file.
  using Library = std::pair<std::string, std::uint64_t>;  // path, inode here
  using CallsAt = std::map<std::uint64_t, int>;
  CallsAt& PlacesIn(const Library& library) { return places_[library]; }

 protected:
  ServedSandbox() = default;
  ~ServedSandbox() = default;

 private:
  std::shared_ptr<const Enclosure> enclosure_;
  std::map<Library, CallsAt> places_;
};

// The process.
class FileHolder {
 public:
  [[nodiscard]] virtual HostPid pid() const = 0;
  [[nodiscard]] virtual bool HasThread(HostPid thread) const = 0;
  [[nodiscard]] virtual bool HasOneThread() const = 0;
  // Of files; the kernel here knows nothing of that.
  [[nodiscard]] virtual bool IsSizeLimited() const = 0;
  // It is about to leave this node.
  [[nodiscard]] virtual bool IsFreezing() const = 0;

  virtual void Send(
      proto::FrameType type, std::uint64_t id,
      std::initializer_list<std::span<const std::byte>> parts) = 0;
  // Before the next call of any thread.
  virtual void TellHome(const Change& change) = 0;

  // Each thread but `spared` stops before it computes again, and makes the
  // filter stricter then where the table wants it.
  virtual void HoldThreads(HostPid spared) = 0;
  [[nodiscard]] virtual bool IsStill() const = 0;
  virtual void ReleaseThreads() = 0;

  // In a thread that is stopped.
  virtual Result<std::int64_t> Inject(HostPid thread, std::uint64_t number,
                                      const CallArgs& args) = 0;
  // Null where it is no file of home's.
  [[nodiscard]] virtual const MappedFile* FileOf(const Vma& vma) const = 0;
  [[nodiscard]] virtual std::span<const MappedFile> mapped_files() const = 0;
  virtual void OnMapped(std::uint64_t address, const MappedFile& file) = 0;
  // Lets home close the data files that the process no longer has mapped.
  virtual void ReleaseUnmappedData() = 0;
  // What it waited for has come, and not by a frame.
  virtual void OnFilesReady() = 0;
  // Its filter lets the gate do that.
  [[nodiscard]] virtual bool MayUseNames() const = 0;

  virtual ServedSandbox& sandbox() = 0;
  virtual LocalFiles& local_files() = 0;

 protected:
  FileHolder() = default;
  ~FileHolder() = default;
};

// One of its threads, which waits in a notified call. Each call ends by one
// Answer, AnswerByKernel, SendHome or ComeHome.
class FileCaller {
 public:
  using Finish = std::function<void(std::int64_t result)>;

  virtual void Answer(std::int64_t result) = 0;
  virtual void AnswerByKernel() = 0;
  // As all other calls.
  virtual void SendHome(const Notification& call) = 0;
  virtual void ComeHome(const Notification& call, std::string_view reason) = 0;

  // Home makes a call for it. False: it cannot be sent.
  [[nodiscard]] virtual bool Ask(int number, const CallArgs& args,
                                 Finish finish) = 0;
  // Before its own next call.
  virtual void Tell(const Change& change) = 0;
  virtual Status AddFd(int fd, int at) = 0;
  // Right behind the call, or in its place.
  virtual void RequestStop() = 0;
  // Nothing can be done with the call any more but Answer.
  [[nodiscard]] virtual bool IsTorn() const = 0;
  // It is the rest of a write that was cut short elsewhere.
  [[nodiscard]] virtual bool GoesOnWriting() const = 0;

  // For --stats: it is not one that waits for home.
  enum class Made : std::uint8_t { kHere, kWriteBehind };
  virtual void Count(const Notification& call, Made made) = 0;

 protected:
  FileCaller() = default;
  ~FileCaller() = default;
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_TIES_H_
