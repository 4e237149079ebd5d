// Parses a vDSO image (vdso(7)), and generates the patches that redirect home's
// vDSO, which migrates with the process, to the local kernel's, like CRIU's
// vDSO proxy. Pure; used by remote/body/vdso_proxy.h.
#ifndef SSI_PROCESS_TIME_VDSO_H_
#define SSI_PROCESS_TIME_VDSO_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "process/time/clock_offsets.h"

namespace ssi {

// A function that the vdso exports, by its name without "__vdso_".
struct VdsoFunction {
  std::string name;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
};

// Returns each function once, in order of offset. The bytes may come from
// another node; returns kProtocol if they are not a vDSO.
Result<std::vector<VdsoFunction>> FindVdsoFunctions(
    std::span<const std::byte> code);

// A vDSO only works with its own kernel's time pages. On a node with another
// kernel, each function of the carried (home's) vDSO starts with a jump into a
// page of trampolines, which lead to the local vDSO. A trampoline executes the
// syscall itself if the local function is missing, or if the node cannot answer
// on its own. So no thread ever waits for home inside the local vDSO.
struct VdsoDetours {
  struct Entry {
    RemoteAddr function;  // in the carried vDSO
    // The trampoline's `syscall`, followed by `ret`. The stack there is the
    // same as at `function`.
    RemoteAddr call;
  };
  std::vector<std::byte> code;         // the carried vDSO, patched
  std::vector<std::byte> trampolines;  // a page
  std::vector<Entry> entries;

  // Returns true if `ip` is in the middle of the bytes that a jump has
  // replaced.
  [[nodiscard]] bool IsInsideJump(RemoteAddr ip) const;
};

// How the program's clocks differ from those of the local vdso.
struct VdsoClocks {
  // CLOCK_REALTIME differs, so reading it must use the syscall.
  bool realtime_by_call = false;
  // Offsets that the trampolines add if there is no time namespace.
  ClockOffsets ahead{};
};

// The addresses of both vDSOs and of the trampolines in the process.
struct VdsoAddresses {
  RemoteAddr carried{};
  RemoteAddr trampolines{};
  RemoteAddr local{};
  VdsoClocks clocks{};
};
Result<VdsoDetours> MakeDetours(std::span<const std::byte> carried,
                                std::span<const std::byte> local,
                                const VdsoAddresses& addresses);

}  // namespace ssi

#endif  // SSI_PROCESS_TIME_VDSO_H_
