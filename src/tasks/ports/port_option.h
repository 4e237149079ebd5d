// Parses `ssirun --port`. Pure.
#ifndef SSI_TASKS_PORTS_PORT_OPTION_H_
#define SSI_TASKS_PORTS_PORT_OPTION_H_

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "base/result.h"

namespace ssi::tasks {

inline constexpr const char* kPortVariable = "SSI_PORT";

struct PortOption {
  std::string address;          // at home; empty: loopback
  std::uint16_t home_port = 0;  // 0: any free one
  std::uint16_t task_port = 0;
  bool admits_any_user = false;
  Nanos idle{};  // after which a task is saved; 0: never
};

// Takes [[ADDRESS:]HOME_PORT:]PORT.
Result<PortOption> ParsePortOption(const std::string& text);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_PORTS_PORT_OPTION_H_
