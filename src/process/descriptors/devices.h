// The devices that are the same on every machine: null(4), zero, full(4),
// random(4) and urandom. They have no position, and keep nothing.
#ifndef SSI_PROCESS_DESCRIPTORS_DEVICES_H_
#define SSI_PROCESS_DESCRIPTORS_DEVICES_H_

#include <cstdint>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/tracing/registers.h"

namespace ssi {

// By their minor numbers.
enum class Device : std::uint8_t {
  kNone = 0,
  kNull = 3,
  kZero = 5,
  kFull = 7,
  kRandom = 8,
  kUrandom = 9,
};

// kNone for all other numbers.
Device DeviceWith(std::uint32_t minor);
// What a thread has open under a number. Waits for no file server.
Device DeviceOf(HostPid thread, int number);
// This machine's. `flags`: as F_GETFL has them.
Result<UniqueFd> OpenDevice(Device device, int flags);
// Who is given one of those cannot change its mode or owner.
bool AreDevicesSafe();

// At a signal-path stop: the stop has ended a getrandom(2) or a read of such a
// device in the middle, where only a signal may.
bool FillIsCutShort(HostPid thread, const Registers& registers);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_DEVICES_H_
