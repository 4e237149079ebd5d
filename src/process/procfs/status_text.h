// Parser for the "Name: value" lines of /proc/TID/status (proc_pid_status(5))
// and of similar files such as fdinfo. Used throughout ssi.
#ifndef SSI_PROCESS_PROCFS_STATUS_TEXT_H_
#define SSI_PROCESS_PROCFS_STATUS_TEXT_H_

#include <cstdint>
#include <optional>
#include <string_view>

namespace ssi {

// Returns the value of the field `name` (given without the colon), with leading
// blanks removed, or "" if there is no such line.
std::string_view StatusField(std::string_view status, std::string_view name);

// Returns the first number in the value of a field.
std::optional<std::uint64_t> StatusNumber(std::string_view status,
                                          std::string_view name, int base = 10);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_STATUS_TEXT_H_
