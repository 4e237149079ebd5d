#include "node/up/shared_libraries.h"

#include <regex>
#include <sstream>

#include <fmt/format.h>

#include "base/program_output.h"

namespace ssi::up {

Result<Libraries> ParseLdd(std::string_view output) {
  // The soname's characters need no quoting in a shell script.
  const std::regex entry(R"(\s*([\w.+-]+) => (?:(/.*) \(0x\w+\)|not found))");
  const std::regex glibc(R"(lib(c|dl|m|pthread|resolv|rt|util)\.so\.\d)");
  Libraries libraries;
  std::istringstream lines{std::string(output)};
  for (std::string line; std::getline(lines, line);) {
    std::smatch match;
    if (!std::regex_match(line, match, entry)) {
      continue;  // the vDSO or the dynamic loader
    }
    const std::string soname = match[1];
    if (!match[2].matched) {
      return Fail(ErrorCode::kInvalid, "the library {} is missing", soname);
    }
    if (!std::regex_match(soname, glibc)) {
      libraries[soname] = match[2];
    }
  }
  return libraries;
}

Result<Libraries> LibrariesOf(const std::string& program) {
  // This is what ldd(1) does, except for ignoring the user's preloads.
  SSI_ASSIGN(auto listed,
             CaptureProgramOutput({"env", "-u", "LD_PRELOAD",
                                   "LD_TRACE_LOADED_OBJECTS=1", program}));
  if (listed.exit_status != 0) {
    return Fail(ErrorCode::kSystem, "cannot list the libraries of {}", program);
  }
  return ParseLdd(listed.text);
}

std::string WrapWithLibraries(std::string_view program,
                              const Libraries& contents) {
  // The payload follows the script, so positions count from the end of the
  // file. `part END SIZE` prints SIZE bytes that start END bytes before it.
  std::size_t left = program.size();
  for (const auto& [soname, bytes] : contents) {
    left += bytes.size();
  }
  std::string script =
      "#!/bin/sh\n"
      "set -e\n"
      "part() { tail -c \"$1\" \"$0\" 2>/dev/null | head -c \"$2\"; }\n"
      "[ \"$(part 8 8)\" = complete ] ||\n"
      "  { echo the programs arrived incomplete >&2; exit 1; }\n"
      "mkdir \"${0%/*}/lib\"\n";
  constexpr std::string_view kEndMark = "complete";
  left += kEndMark.size();
  std::string payload;
  for (const auto& [soname, bytes] : contents) {
    script += fmt::format("part {} {} >\"${{0%/*}}/lib/{}\"\n", left,
                          bytes.size(), soname);
    payload += bytes;
    left -= bytes.size();
  }
  script += fmt::format("part {} {} >\"$0.new\"\n", left, program.size());
  script +=
      "sync \"${0%/*}\"/lib/*\n"
      "chmod 700 \"$0.new\"\n"
      "mv \"$0.new\" \"$0\"\n"
      "exec \"$0\" \"$@\"\n";
  return script.append(payload).append(program).append(kEndMark);
}

}  // namespace ssi::up
