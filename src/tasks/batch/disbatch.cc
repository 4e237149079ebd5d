#include "tasks/batch/disbatch.h"

#include <strings.h>

#include <algorithm>

#include "base/files.h"
#include "base/shell_quote.h"
#include "tasks/batch/task_syntax.h"

namespace ssi::batch {

namespace {

// Also removes one blank after it. Further blanks belong to the argument.
std::string_view TakeDirectiveWord(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  const std::string_view word = text.substr(0, text.find_first_of(" \t"));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

bool TakeKeyword(std::string_view& text, const char* keyword) {
  std::string_view rest = text;
  if (::strcasecmp(std::string(TakeDirectiveWord(rest)).c_str(), keyword) !=
      0) {
    return false;
  }
  text = rest;
  return true;
}

}  // namespace

Status DisbatchExpander::Expand(const std::string& line,
                                const OnLine& on_line) {
  ++line_number_;
  if (std::string_view rest = line; TakeDirectiveWord(rest) == "#DISBATCH") {
    if (const bool is_prefix = TakeKeyword(rest, "PREFIX");
        is_prefix || TakeKeyword(rest, "SUFFIX")) {
      (is_prefix ? prefix_ : suffix_) = rest;
      has_directives_ = true;
      return {};
    }
    if (TakeKeyword(rest, "REPEAT")) {
      has_directives_ = true;
      return Repeat(rest, on_line);
    }
  }
  const bool is_barrier = BarrierOf(line) != Barrier::kNone;
  next_id_ += is_barrier ? 1 : 0;  // disBatch numbers them like tasks
  on_line(is_barrier || IsBlankOrComment(line) ? line
                                               : NextTask(line, kNotRepeated));
  return {};
}

Status DisbatchExpander::Repeat(std::string_view arguments,
                                const OnLine& on_line) {
  constexpr std::uint32_t kMaxRepeats = 10'000'000;
  const auto number = [&arguments] {
    return ParseNumber<std::uint32_t>(TakeDirectiveWord(arguments));
  };
  const auto count = number();
  const auto start = TakeKeyword(arguments, "start") ? number() : 0;
  const auto step = TakeKeyword(arguments, "step") ? number() : 1;
  if (!count || !start || !step || count > kMaxRepeats) {
    return Fail(ErrorCode::kInvalid,
                "line {} is not run: write #DISBATCH REPEAT COUNT [start N] "
                "[step N] [COMMAND], with a COUNT of at most {}",
                line_number_, kMaxRepeats);
  }
  for (std::int64_t i = 0; i < *count; ++i) {
    on_line(NextTask(arguments, *start + i * *step));
  }
  return {};
}

// --resume matches lines by their text. An unused number in it would make a
// line new whenever an earlier one is inserted.
std::string DisbatchExpander::NextTask(std::string_view command,
                                       std::int64_t repeat_index) {
  const std::int64_t id = next_id_++;
  if (!has_directives_) {
    return std::string(command);
  }
  const std::string text =
      prefix_ + std::string(WithoutTrailingBlanks(command)) +
      (command.ends_with(' ') && !suffix_.starts_with(' ') ? " " : "") +
      suffix_;
  std::string variables;
  const auto set = [&](const std::string& name, const std::string& value,
                       bool is_needed) {
    if (is_needed || text.contains("DISBATCH_" + name)) {
      variables += fmt::format(" DISBATCH_{}={}", name, ShellQuote(value));
    }
  };
  const auto set_number = [&](const std::string& name, std::int64_t value,
                              bool is_needed) {
    set(name, std::to_string(value), is_needed);
    set(name + "_ZP", fmt::format("{:06}", value), is_needed);
  };
  // Then only the program that it calls can tell the repetitions apart.
  const bool is_uniform =
      repeat_index != kNotRepeated && !text.contains("DISBATCH_REPEAT_INDEX");
  set_number("REPEAT_INDEX", repeat_index, is_uniform);
  set_number("TASKID", id, is_uniform);
  set_number("STREAM_INDEX", line_number_, false);
  set("NAMETASKS", name_, false);
  set("JOBID", name_ + "_disBatch", false);
  return variables.empty() ? text
                           : fmt::format("export{}; {}", variables, text);
}

}  // namespace ssi::batch
