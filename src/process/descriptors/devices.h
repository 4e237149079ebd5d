// Identifies and opens the stateless devices that behave the same on every
// machine: null(4), zero, full(4), random(4) and urandom. src/fs gives a
// remote process its node's own instead of forwarding their I/O home.
#ifndef SSI_PROCESS_DESCRIPTORS_DEVICES_H_
#define SSI_PROCESS_DESCRIPTORS_DEVICES_H_

#include <cstdint>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "process/tracing/registers.h"

namespace ssi {

// The values are the minor device numbers.
enum class Device : std::uint8_t {
  kNone = 0,
  kNull = 3,
  kZero = 5,
  kFull = 7,
  kRandom = 8,
  kUrandom = 9,
};

// Returns kNone for any other minor number.
Device DeviceFromMinor(std::uint32_t minor);
// Returns the device that a thread has open as fd `fd`. Never blocks on a
// file server.
Device DeviceOf(HostPid thread, int fd);
// Opens this machine's device. `flags` is as returned by F_GETFL.
Result<UniqueFd> OpenDevice(Device device, int flags);
// Returns true if an fd from OpenDevice() cannot be used to change the device's
// mode or owner.
bool AreDevicesSafe();

// Returns true if a stop in the signal delivery path has cut short a
// getrandom(2) or a read of such a device, which natively only a signal can do.
bool IsDeviceReadCutShort(HostPid thread, const Registers& registers);

}  // namespace ssi

#endif  // SSI_PROCESS_DESCRIPTORS_DEVICES_H_
