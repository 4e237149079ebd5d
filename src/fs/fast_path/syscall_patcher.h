// Binary patching of x86-64 syscall sites. Replaces the instruction before a
// `syscall` with a jump to a trampoline that enters the fast path handler.
// Writes the guest's code through /proc/PID/mem. Used by FastPath.
#ifndef SSI_FS_FAST_PATH_SYSCALL_PATCHER_H_
#define SSI_FS_FAST_PATH_SYSCALL_PATCHER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "process/memory/memory.h"
#include "process/tracing/registers.h"

namespace ssi::fast_path {

// Whether the fast path can handle this syscall number.
bool Takes(int nr);

// The instruction before a `syscall`, if a jump can replace it.
struct PatchPattern {
  std::size_t size = 0;
  // A two-byte instruction becomes a short jump to this padding after a `ret`,
  // which holds the jump to the trampoline.
  std::optional<std::size_t> padding{};
};
// `code` has a `syscall` at offset `at` that has just made the call `nr`.
std::optional<PatchPattern> MatchPattern(std::span<const std::uint8_t> code,
                                         std::size_t at, int nr);

// The patched call sites of one guest, each with its own trampoline. The
// `syscall` and the code after it are unchanged, so return addresses, thread
// cancellation and stack unwinding are unaffected.
//
// Owner: FastPath. A child gets a copy.
class SyscallPatcher {
 public:
  // Adds a readable and executable page for trampolines.
  void AddPage(std::uint64_t page) { pages_[page] = 0; }
  [[nodiscard]] bool HasPageFor(std::uint64_t call) const {
    return PageFor(call).has_value();
  }
  [[nodiscard]] std::vector<MemoryRun> Pages() const;

  // No thread may be running. Does nothing if the code matches no known
  // pattern.
  void Patch(const MemoryFile& memory, std::uint64_t call, int nr,
             std::uint64_t entry);
  // Restores the original code wherever the patch is still intact.
  void Undo(const MemoryFile& memory) const;
  // Maps an ip in a trampoline or patched padding to the ip in the original
  // code.
  [[nodiscard]] std::optional<RemoteAddr> OriginalIpOf(RemoteAddr ip) const;

 private:
  struct Bytes {
    std::uint64_t at = 0;
    std::vector<std::uint8_t> own;
    std::vector<std::uint8_t> ours;
  };
  struct Site {
    std::uint64_t trampoline = 0;
    std::vector<Bytes> changes;  // the replaced instruction comes last
  };
  [[nodiscard]] std::optional<std::uint64_t> PageFor(std::uint64_t call) const;

  std::map<std::uint64_t, std::size_t> pages_;  // address -> bytes used
  std::map<std::uint64_t, Site> sites_;         // by address of the `syscall`
};

}  // namespace ssi::fast_path

#endif  // SSI_FS_FAST_PATH_SYSCALL_PATCHER_H_
