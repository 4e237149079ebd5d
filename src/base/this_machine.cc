#include "base/this_machine.h"

#include <sys/utsname.h>

#include <cstdlib>

#include "base/files.h"

namespace ssi {

std::string HostName() {
  utsname names{};
  ::uname(&names);
  return ValidUtf8(names.nodename);
}

std::string BootId() {
  return ReadFile("/proc/sys/kernel/random/boot_id").value_or("");
}

std::optional<std::uint64_t> MemInfo(std::string_view field) {
  const std::string text = ReadFile("/proc/meminfo").value_or("");
  const auto at = text.find(std::string(field) + ":");
  if (at == std::string::npos) {
    return std::nullopt;
  }
  return std::strtoull(&text[at + field.size() + 1], nullptr, 10) << 10;
}

}  // namespace ssi
