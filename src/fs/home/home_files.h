// Home side of a migrated process's file handling; RemoteFiles is the remote
// side. Decides from /proc/PID/fd which open files the remote node may use
// directly, and answers its requests about mappings, paths, deferred opens and
// write-behind. Called by the deputy.
#ifndef SSI_FS_HOME_HOME_FILES_H_
#define SSI_FS_HOME_HOME_FILES_H_

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/worker_threads.h"
#include "fs/cache/cached_reads.h"
#include "fs/home/write_behind.h"
#include "fs/mapped/mapped_files.h"
#include "fs/route/file_router.h"
#include "fs/shared/hash_cache.h"
#include "fs/shared/shared_directories.h"
#include "process/image.h"
#include "proto/frame.h"
#include "proto/session.pb.h"

namespace ssi {

// Owner:   the deputy.
// Threads: event loop thread only.
class HomeFiles {
 public:
  struct Parts {
    Loop& loop;
    HostPid pid{};
    std::string name;                      // process name, for messages
    HostPid front{};                       // ssirun
    const SharedDirectories& directories;  // candidates for DFSA
    HomeCache* cache = nullptr;            // null disables the read cache
    bool write_behind_enabled = false;     // enables write-behind
    MappedFiles& mapped;
    HashCache& hashes;
    // Sends a frame to the remote node.
    std::function<void(proto::FrameType, std::uint64_t id,
                       std::initializer_list<std::span<const std::byte>>)>
        send;
    // Reports a call of the process that was executed without an agent.
    std::function<void(int call)> made;
    // Has the stand-in open a file under the given fd, then calls `done` if the
    // stand-in still exists. The file stays open only if `is_right` returns
    // true.
    std::function<void(const wire::OpenedThere::File&,
                       std::function<bool()> is_right,
                       std::function<void(bool)> done)>
        open;
    // Calls its argument once the stand-in has executed the asynchronous
    // closes.
    std::function<void(std::function<void()>)> after_closes;
    ChangeRecorder* recorder = nullptr;
  };
  using Node = FileRouter::Node;

  explicit HomeFiles(Parts parts);
  ~HomeFiles() = default;
  HomeFiles(const HomeFiles&) = delete;
  HomeFiles& operator=(const HomeFiles&) = delete;
  HomeFiles(HomeFiles&&) = delete;
  HomeFiles& operator=(HomeFiles&&) = delete;

  // Returns the files that the stopped process can use directly on `node`.
  std::vector<SharedFile> FilesToMigrate(Node node);
  [[nodiscard]] const std::string& why_no_dfsa() const {
    return router_.why_no_dfsa();
  }
  void InheritFrom(const HomeFiles& parent) {
    router_.InheritFrom(parent.router_);
  }
  // Whether a file that the process mapped from a shared directory has since
  // been renamed or removed. Another node could not open it.
  [[nodiscard]] bool HasRenamedMapping() const;
  // Fails if a container has mounted one of the files over a path in a shared
  // directory, where a node would find another one.
  [[nodiscard]] Status CheckMappedPaths(
      std::span<const MappedFile> files) const;
  // Called when the process is back at home or has executed a program. Returns
  // the result of WriteBehind::TakeUnreportedError.
  std::string OnBack();
  // Called when the node has reported the end of the process.
  void OnGuestGone() const;

  // Called when a forwarded call has created an fd. Describes the file to the
  // node ahead of the reply.
  void OnFdCreated(int call, int fd, Node node);
  // Whether this frame type is accepted from a process that is no longer
  // remote.
  static bool AcceptsAfterReturn(proto::FrameType type);
  // Ignores frames that are not about files.
  Status OnFrame(const proto::FrameHeader& header,
                 std::span<const std::byte> payload);
  [[nodiscard]] FileRouter& router() { return router_; }
  [[nodiscard]] CachedReads& reads() { return reads_; }
  [[nodiscard]] WriteBehind& writes() { return writes_; }

 private:
  // Returns the file behind a newly opened fd if `node` can use it directly.
  std::optional<SharedFile> Offer(int fd, Node node);
  void OfferDirectory(const wire::OpenDirectory& directory) const;
  void OnFence(std::uint64_t call);
  void OnAskWriteBehind(int fd);
  bool Cache(SharedFile& file, const FileSystemType& type);
  [[nodiscard]] std::uint64_t InodeIfReachable(int fd) const;
  [[nodiscard]] bool CanSuspendDfsa() const;
  void UpdateDfsa();
  void OnMapFile(const wire::MapFileRequest& request, bool has_direct_files);
  void OnOffered(const SharedFile& file) const;
  void SendUsedFds();
  void OpenNext(wire::OpenedThere left, wire::OpenedThere failed);
  void OnPathStateRequest(std::uint64_t question);
  void Transmit(proto::FrameType type,
                const google::protobuf::MessageLite& message,
                std::uint64_t id = 0) const;
  void SendWriteMode(proto::FrameType type, int fd) const;

  Parts parts_;
  FileRouter router_;
  CachedReads reads_;
  WriteBehind writes_;
  bool fds_requested_ = false;
  WorkerThreads workers_;
};

}  // namespace ssi

#endif  // SSI_FS_HOME_HOME_FILES_H_
