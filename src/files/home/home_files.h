#ifndef SSI_FILES_HOME_HOME_FILES_H_
#define SSI_FILES_HOME_HOME_FILES_H_

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/worker_threads.h"
#include "base/loop.h"
#include "files/home/write_behind.h"
#include "files/home/file_leases.h"
#include "fs/file_watch.h"
#include "fs/hash_cache.h"
#include "fs/shared_directories.h"
#include "process/image.h"
#include "proto/frame.h"
#include "proto/session.pb.h"
#include "stand_in/mapped_files.h"

namespace ssi {

// The files of one process at home, for the node where it is: which of them can
// be there, and the answers to what that node asks. The other half is
// AwayFiles.
//
// Owner:   the deputy.
// Threads: the loop's.
class HomeFiles {
 public:
  struct Parts {
    Loop& loop;
    HostPid pid{};
    std::string name;              // of the process, for people
    HostPid front{};               // ssirun
    const SharedDirectories& directories;  // that other nodes may see, too
    FileWatch* watch = nullptr;    // null: no file is lent
    bool posts_writes = false;     // it need not wait for all of its writes
    MappedFiles& mapped;
    HashCache& hashes;
    // To that node.
    std::function<void(proto::FrameType, std::uint64_t id,
                       std::initializer_list<std::span<const std::byte>>)>
        send;
    // One of its calls that no agent makes.
    std::function<void(int call)> made;
    // Has the stand-in open a file under its number; then `done`, if it is
    // still there. It stays open if `is_right`.
    std::function<void(const wire::OpenedThere::File&,
                       std::function<bool()> is_right,
                       std::function<void(bool)> done)>
        open;
  };
  // What a node has said of itself.
  struct Node {
    bool knows_directories = false;
    bool borrows = false;
  };

  explicit HomeFiles(Parts parts);
  ~HomeFiles() = default;
  HomeFiles(const HomeFiles&) = delete;
  HomeFiles& operator=(const HomeFiles&) = delete;
  HomeFiles(HomeFiles&&) = delete;
  HomeFiles& operator=(HomeFiles&&) = delete;

  // Of the process, which stands still: those that it uses where it goes.
  std::vector<SharedFile> ToTakeAlong(Node node);
  // Why it uses the shared folders through home until its next departure; empty
  // if it does not.
  [[nodiscard]] const std::string& why_no_dfsa() const { return why_no_dfsa_; }
  void InheritFrom(const HomeFiles& parent) {
    why_no_dfsa_ = parent.why_no_dfsa_;
  }
  // Whether a file that it has mapped from a shared folder has been renamed or
  // removed since. Another node could not open it.
  [[nodiscard]] bool HasRenamedMapping() const;
  // The node may not have heard all: the process was on its way there.
  void OnArrived();
  // It is home, or has executed a program. Returns WriteBehind::TakeDeferred.
  std::string OnBack();

  // A forwarded call has made it: the node hears of that before the reply.
  void OnDescriptorMade(int call, int number, Node node);
  // Now and then: a removed file keeps its blocks while it is lent.
  void ReleaseClosed();
  // Whether it is taken from a process that is not away any more.
  static bool TakesLate(proto::FrameType type);
  // Other frames are ignored.
  Status OnFrame(const proto::FrameHeader& header,
                 std::span<const std::byte> payload);
  // One that it is lent (WantedBytes::file).
  [[nodiscard]] GivenFile ToGive(std::uint32_t file) const;
  [[nodiscard]] WriteBehind& writes() { return writes_; }

 private:
  // One of a descriptor that has just been opened.
  std::optional<SharedFile> Offer(int number, Node node);
  [[nodiscard]] bool CanOvertakeWrites(int number) const;
  [[nodiscard]] bool CanOvertakeInvalidation(const MappedFile& file) const;
  [[nodiscard]] std::string WhyNoDfsa() const;
  [[nodiscard]] Node Restrict(Node node) const;
  void OnMapFile(const wire::MapFileRequest& request);
  void TellNumbers();
  void OpenNext(wire::OpenedThere left, wire::OpenedThere failed);
  void OnAskNames(std::uint64_t question);
  void Transmit(proto::FrameType type,
                const google::protobuf::MessageLite& message,
                std::uint64_t id = 0) const;
  void SayOfWrites(proto::FrameType type, int number) const;

  Parts parts_;
  std::unique_ptr<FileLeases> leases_;  // null where none is
  WriteBehind writes_;
  bool numbers_wanted_ = false;
  std::string why_no_dfsa_;
  WorkerThreads workers_;
};

}  // namespace ssi

#endif  // SSI_FILES_HOME_HOME_FILES_H_
