#include "base/name_service.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <sstream>

#include <fmt/format.h>

#include "base/files.h"
#include "base/program_output.h"

namespace ssi {

namespace {

// getent prints one line per socket type: "192.0.2.1  STREAM host".
std::vector<std::string> FirstWords(const std::string& text) {
  std::vector<std::string> words;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::string word = line.substr(0, line.find(' '));
    if (!word.empty() && !std::ranges::contains(words, word)) {
      words.push_back(std::move(word));
    }
  }
  return words;
}

// passwd(5): name:password:user:group:comment:home:shell
struct PasswordLine {
  std::string user;
  std::string home;
};
PasswordLine ReadPasswordLine(const std::string& line) {
  std::array<std::string, 6> fields;
  std::istringstream stream(line);
  for (auto& field : fields) {
    std::getline(stream, field, ':');
  }
  return {fields[2], fields[5]};
}

}  // namespace

Result<std::vector<std::string>> AddressesOfHost(const std::string& name) {
  SSI_ASSIGN(auto answer, CaptureProgramOutput({"getent", "ahosts", name}));
  constexpr int kCommandNotFound = 127;
  if (answer.exit_status == kCommandNotFound) {
    return Fail(ErrorCode::kUnsupported,
                "cannot resolve host \"{}\": getent is not installed; use a "
                "numeric address",
                name);
  }
  auto addresses = FirstWords(answer.text);
  if (answer.exit_status != 0 || addresses.empty()) {
    return Fail(ErrorCode::kInvalid, "cannot resolve host \"{}\"", name);
  }
  return addresses;
}

std::string HomeOfThisUser() {
  const std::string user = std::to_string(::getuid());
  auto answer = CaptureProgramOutput({"getent", "passwd", user});
  if (answer && answer->exit_status == 0) {
    return ReadPasswordLine(answer->text).home;
  }
  std::istringstream lines(ReadFile("/etc/passwd").value_or(""));
  for (std::string line; std::getline(lines, line);) {
    if (auto entry = ReadPasswordLine(line); entry.user == user) {
      return entry.home;
    }
  }
  return "";
}

}  // namespace ssi
