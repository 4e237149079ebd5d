// vdso(7) proxy for a guest. Keeps a copy of home's vdso at the address that
// the program knows, and patches its entry points to jump through trampolines
// into this node's vdso. Body sets it up during the restore.
#ifndef SSI_REMOTE_BODY_VDSO_PROXY_H_
#define SSI_REMOTE_BODY_VDSO_PROXY_H_

#include <span>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "process/image.h"
#include "process/memory/vmas.h"
#include "process/time/vdso.h"
#include "process/tracing/call_runner.h"
#include "process/tracing/tracee.h"

namespace ssi {

// The "block" is a page of trampolines followed by this node's vdso and vvar
// pages. It is used even if both kernels are identical, because a thread may
// arrive in a syscall in the middle of home's vdso. If a jump has overwritten
// that code, the thread resumes in the "spare", a second, unpatched copy.
// Addresses in block and spare never leak into the program's memory: a thread
// is moved out of them before a signal handler starts and before a migration.
//
// CLOCK_REALTIME is the one clock that a time namespace cannot offset. With
// --home-clock its trampolines make the real syscall, the filter notifies it,
// and home answers (FindHomeClockCall in supervisor/call_table.h,
// away_realtime.cc).
//
// Owner:      Body.
// Threads:    tracer thread only.
// Invariants: after Place() the process has no other vdso or vvar pages. The
//             program can unmap or modify any of them, but harms only itself.
class VdsoProxy {
 public:
  // `own` is the range of the other runtime pages, which must be avoided.
  static Result<VdsoProxy> Place(CallRunner& runner, HostPid pid,
                                 const std::vector<Vma>& now,
                                 const ProcessImage& image,
                                 const MemoryRun& own,
                                 const VdsoClocks& clocks);

  // Moves a stopped thread out of the trampolines and the local vdso. An
  // unfinished syscall in a trampoline is rewound to the function's entry. A
  // thread in the spare moves to the matching address in home's vdso. Fails
  // with kRetry if that is not possible now. Discards a signal that the thread
  // is stopped for.
  Status Leave(const Tracee& tracee) const;
  // Redirects a stopped thread to the spare if its ip is in overwritten code.
  // Call after arrival, and once when resuming after Leave().
  Status Enter(const Tracee& tracee) const;
  // Whether `ip` is inside a function of home's vdso. Continued here, time()
  // and the coarse clocks would return the zeros of the missing time pages.
  [[nodiscard]] bool IsMidFunction(RemoteAddr ip) const;

  // Returns the memory ranges that this class has mapped.
  [[nodiscard]] std::vector<MemoryRun> RuntimeRanges() const;
  // This node's vdso and vvar pages.
  [[nodiscard]] MemoryRun local() const {
    return {block_.address + kPageSize, block_.size - kPageSize};
  }
  // The image's vdso and vvar mappings, with their home names.
  [[nodiscard]] const std::vector<ImageArea>& areas() const { return areas_; }

  // Returns whether a signal frame of the stopped thread returns into the
  // block. Only the handler of a fault in the local vdso does. `vmas` are the
  // process's mappings.
  [[nodiscard]] Result<bool> HasSignalFrameInBlock(
      const Tracee& tracee, const std::vector<Vma>& vmas) const;

 private:
  VdsoProxy() = default;
  Status MakeBlock(CallRunner& runner, const std::vector<Vma>& kernel);
  Status LeaveBlock(const Tracee& tracee, Registers registers) const;
  Status LeaveSpare(const Tracee& tracee, Registers registers) const;
  [[nodiscard]] bool InBlock(std::uint64_t address) const {
    return address - block_.address < block_.size;
  }
  // In the block, or in the middle of a jump into it.
  [[nodiscard]] bool InDetour(RemoteAddr ip) const {
    return InBlock(Raw(ip)) || detours_.IsInsideJump(ip);
  }
  [[nodiscard]] bool InSpare(std::uint64_t address) const {
    return address - spare_.address < spare_.size;
  }
  [[nodiscard]] std::uint64_t ToSpare() const {
    return spare_.address - areas_.front().vma.start;
  }

  MemoryRun block_{};             // trampolines, then the local vdso and vvar
  MemoryRun spare_{};             // follows block_; laid out like areas_
  std::vector<ImageArea> areas_;  // sorted by address
  VdsoDetours detours_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_BODY_VDSO_PROXY_H_
