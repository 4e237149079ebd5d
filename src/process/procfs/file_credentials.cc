#include "process/procfs/file_credentials.h"

#include <linux/capability.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <sstream>
#include <vector>

#include "process/procfs/status_text.h"

namespace ssi {

namespace {

constexpr std::array kLines = {"Uid", "Gid", "Groups", "CapEff"};

constexpr std::uint64_t Bit(unsigned capability) {
  return std::uint64_t{1} << capability;
}
constexpr std::uint64_t kOfFiles = Bit(CAP_CHOWN) | Bit(CAP_DAC_OVERRIDE) |
                                   Bit(CAP_DAC_READ_SEARCH) | Bit(CAP_FOWNER) |
                                   Bit(CAP_FSETID) | Bit(CAP_LINUX_IMMUTABLE) |
                                   Bit(CAP_MKNOD);

std::uint64_t CapabilitiesIn(std::string_view status) {
  return StatusNumber(status, "CapEff", 16).value_or(0) & kOfFiles;
}

std::vector<std::uint32_t> NumbersIn(std::string_view status,
                                     std::string_view name) {
  std::istringstream text{std::string(StatusField(status, name))};
  return {std::istream_iterator<std::uint32_t>(text), {}};
}

}  // namespace

std::string FileCredentialsIn(std::string_view status) {
  std::string lines;
  for (std::string_view name : kLines) {
    lines += name;
    lines += ":\t";
    lines += StatusField(status, name);
    lines += '\n';
  }
  return lines;
}

bool HasSameFileAccess(std::string_view here, std::string_view there) {
  constexpr std::uint32_t kUnknown = 65534;  // user_namespaces(7)
  return !NumbersIn(here, "Uid").empty() &&
         NumbersIn(here, "Uid") == NumbersIn(there, "Uid") &&
         NumbersIn(here, "Gid") == NumbersIn(there, "Gid") &&
         CapabilitiesIn(here) == CapabilitiesIn(there) &&
         std::ranges::equal(NumbersIn(here, "Groups"),
                            NumbersIn(there, "Groups"),
                            [](std::uint32_t one, std::uint32_t other) {
                              return one == other || one == kUnknown;
                            });
}

}  // namespace ssi
