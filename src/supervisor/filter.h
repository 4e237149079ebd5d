// Builds a guest's main seccomp BPF filter from the call table, using
// libseccomp. The guest supervisor installs it in each arriving process;
// `ssirun --explain` uses a variant at home.
//
// libseccomp generates a binary tree over the syscall numbers. Each leaf is
// ALLOW or a label that jumps into our own tail (filter_tail.h). The number is
// thus always tested first, so the kernel can cache the unconditionally allowed
// numbers in its constant-action bitmap and skip the filter (191 ns per call,
// against 525 ns when the instruction pointer is tested first). Other calls are
// examined further:
//
//   number -> ALLOW                                      (local)
//          -> rules on arguments -> ALLOW
//          -> from our own page? -> TRACE kFromOwnPage
//                                -> USER_NOTIF            (local told, both,
//                                                          home, ...)
//                                -> TRACE kLife, kAdapted, kComeHome,
//                                         kUnknown
//
// Unknown numbers, other architectures and x32 numbers are kUnknown.
#ifndef SSI_SUPERVISOR_FILTER_H_
#define SSI_SUPERVISOR_FILTER_H_

#include <linux/filter.h>

#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "supervisor/call_table.h"

namespace ssi::supervisor {

using FilterProgram = std::vector<sock_filter>;

// The SECCOMP_RET_DATA of a TRACE, which the tracer reads with
// PTRACE_GETEVENTMSG.
enum class TraceReason : std::uint16_t {
  kUnknown = 1,  // a number, architecture or ABI that the table does not have
  kComeHome = 2,
  kLife = 3,
  // The call comes from the supervisor's injection page. The tracer allows it
  // only while injecting into that thread, since a guest can map its own page
  // there.
  kFromOwnPage = 4,
  // I/O on an fd that an earlier filter let through (file_filter.h).
  kFile = 5,
  kAdapted = 6,
};

inline constexpr std::uint64_t kOwnPageSize = 4096;

// Whether calls on CLOCK_REALTIME run natively or are notified
// (FindHomeClockCall).
enum class Realtime : std::uint8_t { kNative, kNotified };

// Whether namespaces give a guest home's pids and monotonic clocks, or the
// supervisor must emulate them (PlainRules).
enum class Identity : std::uint8_t { kNative, kPlain };

// The action for a class: SECCOMP_RET_ALLOW, _USER_NOTIF, or _TRACE with its
// reason.
std::uint32_t ActionOf(CallClass call_class);

// The filter without the injection page's address, which differs on each hop.
// Building it takes 2.4 ms (libseccomp), so the guest supervisor does so before
// a guest is waiting; For() takes microseconds.
class FilterTemplate {
 public:
  static Result<FilterTemplate> Make(Realtime realtime, Identity identity);

  // Returns the filter for a guest whose injection page is at `own_page`.
  //
  // The kernel reports the address *after* the syscall instruction, so the page
  // must not have one in its last two bytes.
  [[nodiscard]] FilterProgram For(RemoteAddr own_page) const;

 private:
  FilterTemplate() = default;

  FilterProgram program_;
  // Indexes of the instructions that compare the halves of the page's address.
  std::vector<std::size_t> high_;
  std::vector<std::size_t> low_;
};

// Returns the guest filter with every action but ALLOW turned into TRACE, so
// that `ssirun --explain` sees at home the calls that would not be local.
Result<FilterProgram> BuildExplainFilter();

// Combines FilterTemplate::Make and For(). Each template is built only once.
Result<FilterProgram> BuildFilter(RemoteAddr own_page,
                                  Realtime realtime = Realtime::kNative,
                                  Identity identity = Identity::kNative);
// Builds the template in advance, so that no guest waits for it.
Status PrepareFilter(Identity identity = Identity::kNative);

// Returns `rest`, extended to allow clock_gettime from the `size` bytes at
// `vdso`, which a vDSO falls back to when it has no clock source. The clock
// offset is added to the vDSO's result either way.
FilterProgram LetVdsoRead(RemoteAddr vdso, std::uint32_t size,
                          const FilterProgram& rest);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_FILTER_H_
