// Supplies RouteOf with what home knows about one migrated process, and keeps
// account of the calls that were forwarded.
#ifndef SSI_FS_ROUTE_FILE_ROUTER_H_
#define SSI_FS_ROUTE_FILE_ROUTER_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>

#include "fs/home/write_behind.h"
#include "fs/mapped/mapped_files.h"
#include "fs/route/forwarded_calls.h"
#include "fs/route/routed_file.h"

namespace ssi {

// Owner:   the process's HomeFiles.
// Threads: event loop thread only.
class FileRouter {
 public:
  struct Parts {
    HostPid pid{};
    const SharedDirectories& directories;
    const MappedFiles& mapped;
    ChangeRecorder* recorder = nullptr;
    RouteContext options;
  };
  // What a remote node has reported. Valid for one call only.
  struct Node {
    bool knows_directories = false;
    bool has_fuse = false;
    std::span<const std::string> refused_directories{};
    std::string_view name{};
  };

  explicit FileRouter(const Parts& parts)
      : parts_(parts), forwarded_(parts.pid) {}

  [[nodiscard]] RoutedFile Route(int fd, FileAccess access, Node node) const;

  // ---- coherent shared directories ----
  // Why the process accesses them through home; empty if it uses DFSA.
  [[nodiscard]] const std::string& why_no_dfsa() const { return why_no_dfsa_; }
  [[nodiscard]] SharedDirectories UsableDirectories() const;
  // Whether mapping this file rules out DFSA.
  [[nodiscard]] bool CanOvertakeInvalidation(const MappedFile& file) const;
  // Keeps the shared memory among a departing process's `files` at home if
  // one of them rules out DFSA.
  void RouteSharedMemory(std::span<MappedFile> files) const;
  void OnDeparture(Node node);
  void OnMappingsChanged() { why_no_dfsa_ = WhyNoDfsa(); }
  void InheritFrom(const FileRouter& parent);

  // ---- forwarded calls ----
  void OnCall(std::span<const std::byte> payload, Node node);
  void OnPathState(const wire::Names& state) { path_state_ = state; }
  // `refusal` is the read cache's answer for a file whose route is kCached.
  void OnCacheAnswer(const SharedFile& file, SlowCause refusal);
  [[nodiscard]] ForwardedCalls& forwarded() { return forwarded_; }

 private:
  [[nodiscard]] RouteContext ContextOn(Node node) const;
  [[nodiscard]] FileRoute RouteTaken(int fd, FileAccess access,
                                     Node node) const;
  [[nodiscard]] std::string WhyNoDfsa() const;
  [[nodiscard]] bool IsMappedOnNode(int fd) const;

  Parts parts_;
  std::string node_;  // of the last departure or call
  std::string why_no_dfsa_;
  bool is_watched_ = false;  // a coherent directory, at the last departure
  wire::Names path_state_;   // as last sent
  std::map<int, std::pair<std::uint64_t, SlowCause>> refusals_;  // fd -> inode
  ForwardedCalls forwarded_;
};

}  // namespace ssi

#endif  // SSI_FS_ROUTE_FILE_ROUTER_H_
