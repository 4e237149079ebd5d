#include "base/disabled_features.h"

#include <cstdlib>
#include <sstream>

namespace ssi {

std::set<std::string, std::less<>> DisabledFeatures() {
  std::set<std::string, std::less<>> names;
  const char* probe = std::getenv("SSI_PROBE");
  std::istringstream stream(probe == nullptr ? "" : probe);
  for (std::string word; std::getline(stream, word, ',');) {
    if (word == "rhel9" || word == "-rhel9") {
      // What RHEL 9.5 lacks. Later releases have Landlock.
      names.insert({"landlock", "pagemap_scan", "procmap_query", "rseq_lengths",
                    "so_buf_lock", "wait_killable", "wp_async"});
    } else if (word.starts_with('-')) {
      names.insert(word.substr(1));
    }
  }
  return names;
}

bool IsFeatureDisabled(std::string_view name) {
  return DisabledFeatures().contains(name);
}

}  // namespace ssi
