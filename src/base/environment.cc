#include "base/environment.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "base/strings.h"

namespace ssi {

namespace {

bool IsVariable(const std::string& variable, std::string_view name) {
  return variable.starts_with(name) && variable[name.size()] == '=';
}

}  // namespace

void OverrideVariables(Environment& environment, const Environment& changes) {
  for (const std::string& change : changes) {
    std::erase_if(environment, [name = NameOfVariable(change) +
                                       "="](const std::string& one) {
      return one.starts_with(name);
    });
    if (change.contains('=')) {
      environment.push_back(change);
    }
  }
}

void RemoveJobServer(Environment& environment) {
  for (const char* name : {"MAKEFLAGS", "MFLAGS"}) {
    std::string flags = ValueIn(environment, name);
    if (!flags.contains("--jobserver-")) {
      continue;
    }
    flags.insert(0, " ");
    for (const char* option : {" --jobserver-", " -j"}) {
      if (const auto at = flags.find(option); at < flags.find(" -- ")) {
        flags.erase(at, flags.find(' ', at + 1) - at);
      }
    }
    SetVariable(environment, name, flags.erase(0, 1));
  }
}

std::string ValueIn(const Environment& environment, std::string_view name) {
  const auto found = std::ranges::find_if(
      environment, [name](const auto& one) { return IsVariable(one, name); });
  return found == environment.end() ? "" : found->substr(name.size() + 1);
}

void SetVariable(Environment& environment, std::string_view name,
                 const std::string& value) {
  std::erase_if(environment,
                [name](const auto& one) { return IsVariable(one, name); });
  environment.push_back(std::string(name) + "=" + value);
}

std::string FindProgram(const std::string& name, const std::string& path) {
  for (const std::string& directory : SplitAt(path + ":", ':')) {
    std::string file = name.contains('/')
                           ? name
                           : (directory.empty() ? "." : directory) + "/" + name;
    if (struct stat info{}; ::access(file.c_str(), X_OK) == 0 &&
                            ::stat(file.c_str(), &info) == 0 &&
                            S_ISREG(info.st_mode)) {
      return file;
    }
  }
  return "";
}

Environment OwnEnvironment() {
  Environment own;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    own.emplace_back(*variable);
  }
  return own;
}

}  // namespace ssi
