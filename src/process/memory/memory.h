// Reads and writes the memory of another process, using process_vm_readv(2),
// process_vm_writev(2) and /proc/PID/mem. Used by both supervisors and by
// checkpoints.
#ifndef SSI_PROCESS_MEMORY_MEMORY_H_
#define SSI_PROCESS_MEMORY_MEMORY_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Transfer as many bytes from `address` on as the process itself could access
// (process_vm_readv(2) honors page protections), and return that count. Return
// 0 if the process is gone.
std::size_t ReadMemoryPrefix(HostPid pid, RemoteAddr address,
                             std::span<std::byte> out);
std::size_t WriteMemoryPrefix(HostPid pid, RemoteAddr address,
                              std::span<const std::byte> data);
// Transfer all bytes or fail, with EFAULT if a part is inaccessible.
Status ReadMemory(HostPid pid, RemoteAddr address, std::span<std::byte> out);
Status WriteMemory(HostPid pid, RemoteAddr address,
                   std::span<const std::byte> data);

// Reads a NUL-terminated path as a syscall would. Returns nullopt where that
// would fail with EFAULT or ENAMETOOLONG.
std::optional<std::string> ReadPath(HostPid pid, RemoteAddr address);

template <typename T>
requires std::is_trivially_copyable_v<T> Result<T> ReadObject(
    HostPid pid, RemoteAddr address) {
  T value{};
  SSI_TRY(
      ReadMemory(pid, address, std::as_writable_bytes(std::span(&value, 1))));
  return value;
}
template <typename T>
requires std::is_trivially_copyable_v<T> Status WriteObject(HostPid pid,
                                                            RemoteAddr address,
                                                            const T& value) {
  return WriteMemory(pid, address, std::as_bytes(std::span(&value, 1)));
}

// Access through /proc/PID/mem, which lets a tracer ignore page protections
// (FOLL_FORCE). For code pages and PROT_NONE mappings.
//
// Threads: any; permissions are only checked at open.
class MemoryFile {
 public:
  static Result<MemoryFile> Open(HostPid pid);
  Status Read(RemoteAddr address, std::span<std::byte> out) const;
  Status Write(RemoteAddr address, std::span<const std::byte> data) const;
  [[nodiscard]] int fd() const { return fd_.get(); }

 private:
  explicit MemoryFile(UniqueFd fd) : fd_(std::move(fd)) {}
  UniqueFd fd_;
};

// A contiguous range of bytes (a "run") in another process.
struct MemoryRun {
  std::uint64_t address;
  std::uint64_t size;
};

// Reads `runs` back to back into `out`, whose size must be their sum, with as
// few syscalls as possible (1024 iovecs each).
Status ReadRuns(HostPid pid, std::span<const MemoryRun> runs,
                std::span<std::byte> out);
Status WriteRuns(HostPid pid, std::span<const MemoryRun> runs,
                 std::span<const std::byte> data);

// The memory of a process that must be sent. All lists are sorted by address.
struct CapturedMemory {
  std::vector<MemoryRun> contents;
  std::vector<MemoryRun> unreadable;  // the subset without PROT_READ
  // The subset in file mappings. Zero pages there must be sent too, because
  // they hide the file's contents.
  std::vector<MemoryRun> over_files;
};

}  // namespace ssi

#endif  // SSI_PROCESS_MEMORY_MEMORY_H_
