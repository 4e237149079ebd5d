// Sets up spdlog's default logger; other code then calls spdlog directly.
// Called at startup by the daemon, the guest supervisor, the job host and the
// supervisor of adopted processes.
#ifndef SSI_BASE_LOG_H_
#define SSI_BASE_LOG_H_

#include <string>

#include "base/result.h"

namespace ssi {

enum class LogLevel { kDebug, kInfo, kWarning };

// Log lines of `program` go to stderr as "PROGRAM: text". SSI_LOG=debug in the
// environment lowers the level.
void LogToStderr(const std::string& program, LogLevel level);
// Appends log lines to `path`, each with a timestamp and pid, and redirects
// this process's standard output and error there. The file is recreated if it
// is removed or renamed.
Status LogToFile(const std::string& program, const std::string& path,
                 LogLevel level);

}  // namespace ssi

#endif  // SSI_BASE_LOG_H_
