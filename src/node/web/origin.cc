#include "node/web/origin.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "base/files.h"

namespace ssi::web {

bool IsLoopbackHost(std::string_view host) {
  for (std::string_view name : {"localhost", "127.0.0.1", "[::1]"}) {
    auto head = host.substr(0, name.size());
    bool same = std::ranges::equal(head, name, [](char a, char b) {
      return (a >= 'A' && a <= 'Z' ? a - 'A' + 'a' : a) == b;
    });
    if (!same) {
      continue;
    }
    auto rest = host.substr(name.size());
    return rest.empty() ||
           (rest[0] == ':' && ParseNumber<std::uint16_t>(rest.substr(1)));
  }
  return false;
}

bool IsSameOrigin(std::string_view origin, std::string_view host) {
  constexpr std::string_view kScheme = "http://";
  return origin.starts_with(kScheme) && origin.substr(kScheme.size()) == host;
}

}  // namespace ssi::web
