// What the lines of a task file mean: tasks, comments and barriers, and lines
// from scripts or other tools that cannot work as tasks of their own.
#ifndef SSI_TASKS_BATCH_TASK_SYNTAX_H_
#define SSI_TASKS_BATCH_TASK_SYNTAX_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace ssi::batch {

// In order of strength.
enum class Barrier : std::uint8_t {
  kNone,
  kWait,   // later lines start when all earlier ones have ended
  kCheck,  // and only if they have succeeded
};

Barrier BarrierOf(std::string_view line);
std::string BarrierText(Barrier barrier);
bool IsBlankOrComment(std::string_view line);
// Keeps a blank that follows a backslash.
std::string_view WithoutTrailingBlanks(std::string_view line);

// Returns why a line that is no barrier will not do what its author meant.
// Consults the environment.
std::optional<std::string> WarningFor(std::string_view line);

// Bounds the warnings about one file, so that a frequent kind hides no other.
class WarningLimit {
 public:
  // Returns what to print in place of `warning`, if anything.
  std::optional<std::string> Admit(const std::string& warning);

 private:
  std::map<std::string, std::size_t> seen_;
  std::size_t admitted_ = 0;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_TASK_SYNTAX_H_
