#include "job/wide/environment.h"

#include <algorithm>
#include <span>
#include <sstream>

#include "job/wide/variables.h"

namespace ssi::wide {

namespace {

void Unset(Environment& environment, const std::string& name) {
  std::erase_if(environment,
                [&](const auto& one) { return one.starts_with(name + "="); });
}

void AddItem(Environment& environment, const std::string& name, char separator,
             const std::string& item) {
  const std::string list = ValueIn(environment, name);
  SetVariable(environment, name, list.empty() ? item : list + separator + item);
}

void RemoveItem(Environment& environment, const std::string& name,
                char separator, const std::string& unwanted) {
  std::istringstream list(ValueIn(environment, name));
  Unset(environment, name);
  for (std::string item; std::getline(list, item, separator);) {
    if (item != unwanted) {
      AddItem(environment, name, separator, item);
    }
  }
}

void SetDefault(Environment& environment, const char* name, unsigned count) {
  if (ValueIn(environment, name).empty()) {
    SetVariable(environment, name, std::to_string(count));
    AddItem(environment, kDefaultsVariable, ',', name);
  }
}

// The first word of make's flags may lack its dash.
bool HasJobsOption(const std::string& flags) {
  std::istringstream words(flags);
  for (std::string word; words >> word && word != "--";) {
    const auto at = word.find_first_not_of("bBdeiknpqrRsStw",
                                           word.starts_with('-') ? 1 : 0);
    if (word == "--jobs" || word.starts_with("--jobs=") ||
        (at != std::string::npos && word[at] == 'j' && !word.contains('='))) {
      return true;
    }
  }
  return false;
}

void WidenMake(Environment& environment, unsigned width) {
  // The tokens of a make outside the job are for one machine.
  RemoveJobServer(environment);
  std::string flags = ValueIn(environment, "MAKEFLAGS");
  if (HasJobsOption(flags) ||
      HasJobsOption(ValueIn(environment, "GNUMAKEFLAGS"))) {
    return;
  }
  const std::string option = "-j" + std::to_string(width);
  if (const auto at = (" " + flags).find(" -- "); at != std::string::npos) {
    SetVariable(environment, "MAKEFLAGS", flags.insert(at, option + " "));
  } else {
    AddItem(environment, "MAKEFLAGS", ' ', option);
  }
  AddItem(environment, kDefaultsVariable, ',', "MAKEFLAGS");
}

}  // namespace

void SizeThreadPools(Environment& environment, unsigned cpus) {
  const bool user_sets_openmp =
      !ValueIn(environment, "OMP_NUM_THREADS").empty();
  for (const char* name :
       std::span(kPoolVariables)
           .first(kThreadVariables)
           .subspan(user_sets_openmp ? kOpenMpVariables : 0)) {
    SetDefault(environment, name, cpus);
  }
  SetVariable(environment, kCpusVariable, std::to_string(cpus));
}

void Widen(Environment& environment, unsigned width, unsigned cpus,
           const std::string& library) {
  SizeThreadPools(environment, cpus);
  WidenMake(environment, width);
  SetDefault(environment, "MC_CORES", width);
  // Last, because a sanitizer's runtime must come first.
  AddItem(environment, "LD_PRELOAD", ':', library);
  AddItem(environment, "ASAN_OPTIONS", ':', kAsanOption);
  SetVariable(environment, kLibraryVariable, library);
  SetVariable(environment, kWidthVariable, std::to_string(width));
  SetVariable(environment, kRoleVariable, "top");
}

void RemoveDefaults(Environment& environment) {
  std::istringstream names(ValueIn(environment, kDefaultsVariable));
  for (std::string name; std::getline(names, name, ',');) {
    // Any other value is one that the job itself has set since.
    for (const char* count : {kWidthVariable, kCpusVariable}) {
      if (name == "MAKEFLAGS") {
        RemoveItem(environment, name, ' ', "-j" + ValueIn(environment, count));
      } else if (ValueIn(environment, name) == ValueIn(environment, count)) {
        Unset(environment, name);
      }
    }
  }
  if (const auto library = ValueIn(environment, kLibraryVariable);
      !library.empty()) {
    RemoveItem(environment, "LD_PRELOAD", ':', library);
    RemoveItem(environment, "ASAN_OPTIONS", ':', kAsanOption);
  }
  for (const char* name : {kWidthVariable, kCpusVariable, kRoleVariable,
                           kLibraryVariable, kDefaultsVariable}) {
    Unset(environment, name);
  }
}

}  // namespace ssi::wide
