// Facts about the machine that this process runs on.
#ifndef SSI_BASE_THIS_MACHINE_H_
#define SSI_BASE_THIS_MACHINE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ssi {

std::string HostName();

// Returns the kernel's boot id, or "" if it cannot be read. It ends in a
// newline, since stored files and other nodes have it that way.
std::string BootId();

// Returns a field of /proc/meminfo, such as "MemTotal", in bytes.
std::optional<std::uint64_t> MemInfo(std::string_view field);

}  // namespace ssi

#endif  // SSI_BASE_THIS_MACHINE_H_
