#ifndef SSI_FILES_FAST_PATH_SYSCALL_PATCHER_H_
#define SSI_FILES_FAST_PATH_SYSCALL_PATCHER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "process/memory/memory.h"
#include "process/tracing/registers.h"

namespace ssi::fast_path {

// Whether the gate can make such a call.
bool Takes(int number);

// The one instruction before a `syscall`, where a jump can stand for it.
struct Shape {
  std::size_t size = 0;
  // One of two bytes jumps to this padding behind a `ret`, and that on.
  std::optional<std::size_t> padding{};
};
// `code`: with a `syscall` at `at`, which has just made the call `number`.
std::optional<Shape> ShapeOf(std::span<const std::uint8_t> code, std::size_t at,
                             int number);

// The places in a guest's code that lead to the gate, each by a stub of its
// own. The `syscall` and all behind it stay as they are: return addresses,
// cancellation and unwinding know nothing.
//
// Owner: the gate. A child has a copy.
class SyscallPatcher {
 public:
  // A page for stubs, to be read and executed.
  void AddPage(std::uint64_t page) { pages_[page] = 0; }
  [[nodiscard]] bool HasPageFor(std::uint64_t call) const {
    return PageFor(call).has_value();
  }
  [[nodiscard]] std::vector<MemoryRun> Pages() const;

  // While no thread runs. Nothing happens where the code has no known shape.
  void Patch(const MemoryFile& memory, std::uint64_t call, int number,
             std::uint64_t entry);
  // The program's code is its own again, as far as it still is what Patch left.
  void Undo(const MemoryFile& memory) const;
  // Where a thread is to the program that is on its way to the gate.
  [[nodiscard]] std::optional<RemoteAddr> OwnSiteOf(RemoteAddr ip) const;

 private:
  struct Bytes {
    std::uint64_t at = 0;
    std::vector<std::uint8_t> own;
    std::vector<std::uint8_t> ours;
  };
  struct Site {
    std::uint64_t trampoline = 0;
    std::vector<Bytes> changes;  // the instruction comes last
  };
  [[nodiscard]] std::optional<std::uint64_t> PageFor(std::uint64_t call) const;

  std::map<std::uint64_t, std::size_t> pages_;  // and how much of each is used
  std::map<std::uint64_t, Site> sites_;       // by their `syscall`
};

}  // namespace ssi::fast_path

#endif  // SSI_FILES_FAST_PATH_SYSCALL_PATCHER_H_
