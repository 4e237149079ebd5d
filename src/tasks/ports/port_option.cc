#include "tasks/ports/port_option.h"

#include "base/files.h"

namespace ssi::tasks {

Result<PortOption> ParsePortOption(const std::string& text) {
  std::string rest = text;
  const auto take_port = [&rest] {
    const auto colon = rest.rfind(':');
    const std::string word = rest.substr(colon + 1);
    rest.resize(colon == std::string::npos ? 0 : colon);
    return word.find_first_not_of("0123456789") == std::string::npos
               ? ParseNumber<std::uint16_t>(word)
               : std::nullopt;
  };
  const auto task_port = take_port();
  const auto home_port = text.contains(':') ? take_port() : task_port;
  if (!home_port || task_port.value_or(0) == 0) {
    return Fail(ErrorCode::kInvalid,
                "{} is not [[ADDRESS:]HOME_PORT:]PORT, like 8888 or 9000:8888",
                text);
  }
  const bool is_loopback = rest == "localhost" || rest == "127.0.0.1";
  return PortOption{is_loopback ? "" : rest, *home_port, task_port.value_or(0)};
}

}  // namespace ssi::tasks
