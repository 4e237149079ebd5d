// Tells whether ssi can add a line to a job's log. Buffered output stops in the
// middle of a line, which must stay whole.
#ifndef SSI_TASKS_RELAY_LOG_END_H_
#define SSI_TASKS_RELAY_LOG_END_H_

#include <cstdint>
#include <string>

namespace ssi {

enum class LogEnd : std::uint8_t {
  kBetweenLines,  // or it is no file that can be read
  kInProgressBar,
  kInLine,
};

LogEnd EndOfLog(const std::string& path);

}  // namespace ssi

#endif  // SSI_TASKS_RELAY_LOG_END_H_
