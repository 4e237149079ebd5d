// An spdlog sink that routes log lines to the front end, which holds the user's
// stderr. Installed by the home supervisor and the relay's home end.
#ifndef SSI_JOB_FRONT_FRONT_LOG_H_
#define SSI_JOB_FRONT_FRONT_LOG_H_

#include <cstdint>
#include <functional>
#include <string_view>

namespace ssi {

enum class Verbosity : std::uint8_t { kNo, kVerbose, kDebug };

// Returns the text of a line that LogToFront() has passed on.
inline std::string_view WithoutProgramName(std::string_view line) {
  constexpr std::string_view kName = "ssirun: ";
  return line.substr(line.starts_with(kName) ? kName.size() : 0);
}

// Passes each log line of this process to `say`, as "ssirun: text".
void LogToFront(std::function<void(std::string_view)> say, Verbosity verbosity);

}  // namespace ssi

#endif  // SSI_JOB_FRONT_FRONT_LOG_H_
