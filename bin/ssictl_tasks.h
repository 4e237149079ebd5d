// `ssictl tasks`, `cancel`, `wait` and `retry`, and the hidden `ssictl queue`.
#ifndef SSI_BIN_SSICTL_TASKS_H_
#define SSI_BIN_SSICTL_TASKS_H_

#include <string>

#include <CLI/CLI.hpp>

#include "base/result.h"

namespace ssi {

// The subcommands store their exit status in `status`.
void AddTasks(CLI::App& app, int& status);

// What `ssictl why` prints from the records.
Result<std::string> ExplainRecordedTask(const std::string& id, bool json);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_TASKS_H_
