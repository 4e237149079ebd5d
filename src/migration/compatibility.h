// The version string that two nodes must share, beyond the protocol version, to
// migrate a process. Home sends it in ASK; remote/admission.cc checks it.
#ifndef SSI_MIGRATION_COMPATIBILITY_H_
#define SSI_MIGRATION_COMPATIBILITY_H_

#include <cstdint>
#include <string>

namespace ssi::migration {

// Combines the versions of ssi, of the image format and of syscall payloads.
std::string CaptureVersion(std::uint32_t payload_version);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_COMPATIBILITY_H_
