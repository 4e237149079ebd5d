// Converts the text of `ssictl up --ssid` into command-line arguments for ssid.
// Used by bin/ssictl_up.cc.
#ifndef SSI_UP_DAEMON_OPTIONS_H_
#define SSI_UP_DAEMON_OPTIONS_H_

#include <algorithm>
#include <array>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

namespace ssi::up {

// Splits `text` into arguments. Options may omit their dashes, as in
// "accept-jobs owner=share". A word is a value if the previous word is an
// option that takes one and was written with dashes and without "=".
inline std::vector<std::string> DaemonArguments(const std::string& text) {
  constexpr auto kFlags = std::to_array<std::string_view>(
      {"--weak-sandbox", "--accept-jobs", "--discover", "--foreground",
       "--no-guests", "--no-balance", "--adopt"});
  std::vector<std::string> arguments;
  std::istringstream words(text);
  bool expects_value = false;
  for (std::string word; words >> word;) {
    const bool has_dashes = word.starts_with('-');
    arguments.push_back(has_dashes || expects_value ? word : "--" + word);
    expects_value = has_dashes && !word.contains('=') &&
                    std::ranges::count(kFlags, word) == 0;
  }
  return arguments;
}

}  // namespace ssi::up

#endif  // SSI_UP_DAEMON_OPTIONS_H_
