// Helpers around CLI11 for parsing a command line and reporting usage errors.
// Shared by ssid, ssictl, ssimon, ssi-job and ssi-compat.
#ifndef SSI_BIN_COMMAND_LINE_H_
#define SSI_BIN_COMMAND_LINE_H_

#include <cstdio>
#include <optional>
#include <sstream>
#include <string>

#include <CLI/CLI.hpp>

#include "base/printable.h"
#include "base/unique_fd.h"
#include "base/version.h"
#include "node/options.h"

extern "C" const char ssi_commit[];  // NOLINT: from commit.cmake

namespace ssi {

constexpr int kUsageStatus = 2;

// Returns the output of --version.
inline std::string VersionLine(const std::string& program) {
  return program + " " SSI_VERSION " (commit " + ssi_commit + ")";
}

inline std::string FormatUsageError(const CLI::App* app,
                                    const CLI::Error& error) {
  return app->get_name() + ": " + error.what() + " (see " + app->get_name() +
         " --help)\n";
}

// Writes `text` to stdout. On a short write, reports the error on stderr and
// returns false, so that truncated output is not mistaken for complete output.
inline bool PrintText(const std::string& program, const std::string& text) {
  const std::string shown = PrintableLines(text);
  auto written = WriteAll(1, shown.data(), shown.size());
  if (!written) {
    (void)std::fprintf(stderr, "%s: standard output: %s\n", program.c_str(),
                       written.error().message.c_str());
  }
  return written.has_value();
}

inline void WarnOfNoEffect(const char* program, const std::string& option,
                           const std::string& why) {
  (void)std::fprintf(stderr, "%s: %s has no effect %s\n", program,
                     option.c_str(), why.c_str());
}

// Runs `parse`. Returns an exit status if the program should exit now: after
// printing help, or `failure` after a usage error.
template <typename Parse>
std::optional<int> ParseCommandLine(CLI::App& app, const Parse& parse,
                                    int failure = kUsageStatus) {
  app.failure_message(FormatUsageError);
  try {
    parse();
  } catch (const CLI::ParseError& error) {
    std::ostringstream help;
    if (app.exit(error, help) != 0) {
      return failure;
    }
    bool printed = PrintText(app.get_name(), help.str());
    return printed ? 0 : failure == kUsageStatus ? 1 : failure;
  }
  return std::nullopt;
}

// CLI11 validator. Returns an empty string if `text` is valid.
inline std::string CheckCpus(const std::string& text) {
  auto cpus = ParseCpuList(text);
  return cpus ? "" : cpus.error().message;
}

}  // namespace ssi

#endif  // SSI_BIN_COMMAND_LINE_H_
