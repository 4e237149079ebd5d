#ifndef SSI_JOB_FRONT_FRONT_LOG_H_
#define SSI_JOB_FRONT_FRONT_LOG_H_

#include <cstdint>
#include <functional>
#include <string_view>

namespace ssi {

enum class Wordy : std::uint8_t { kNo, kVerbose, kDebug };

// The log lines of this process, "ssirun: text", go to `say`: to the front,
// which has the user's stderr.
void LogToFront(std::function<void(std::string_view)> say, Wordy wordy);

}  // namespace ssi

#endif  // SSI_JOB_FRONT_FRONT_LOG_H_
