// Call table rows for calls on other processes (process_vm_readv, kcmp,
// pidfds), which refer to home's processes. Merged into the table by
// call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_OTHER_PROCESSES_H_
#define SSI_SUPERVISOR_CALLS_OTHER_PROCESSES_H_

#include "supervisor/calls/rows.h"
#include "supervisor/calls/signals.h"

namespace ssi::supervisor::rows {

// The iovecs for the other process. Only the array is sent, not its data.
inline constexpr Arg TargetVectors(std::uint8_t ref) {
  return ArrayIn(ref, 16, 16 * kMaxVectors, LengthType::kSize);
}
inline constexpr Note kOwnMemoryHere =
    "its own memory is accessed where it runs; that of another remote process "
    "is inaccessible";

inline constexpr CallRow kOtherProcessCalls[] = {
    Home(310, "process_vm_readv",
         {kInt, VectorOut(2), kLength, TargetVectors(4), kLength, kFlags},
         kOwnMemoryHere)
        .With(Special::kOwnMemory)
        .With(kWholePieces),
    Home(311, "process_vm_writev",
         {kInt, VectorIn(2), kLength, TargetVectors(4), kLength, kFlags},
         kOwnMemoryHere)
        .With(Special::kOwnMemory)
        .With(kWholePieces),
    Home(312, "kcmp", {kInt, kInt, kInt, kInt, Kind(ArgKind::kKcmp)}),
    Home(424, "pidfd_send_signal", {kFd, kInt, In(kSiginfoSize), kFlags})
        .With(Does::kAtHome),
    Home(434, "pidfd_open", {kInt, kFlags}).With(kCreatesFd),
    Home(438, "pidfd_getfd", {kFd, kFd, kFlags})
        .With(kCreatesFd)
        .With(Does::kTakes),
    Home(440, "process_madvise", {kFd, TargetVectors(2), kLength, kInt, kFlags},
         kOwnMemoryHere)
        .With(Special::kOwnMemory)
        .With(Does::kAtHome),
    Home(448, "process_mrelease", {kFd, kFlags}).With(Does::kAtHome),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_OTHER_PROCESSES_H_
