#include "deputy/reached_limits.h"

#include <spdlog/spdlog.h>

namespace ssi {

bool ReachedLimits::OnRefusal(std::string_view reason) {
  for (const std::string_view setting :
       {"(ulimit -Hn)", "(ulimit -u)", "(fs.inotify.max_user_instances)"}) {
    if (reason.contains(setting)) {
      if (told_.insert(setting).second) {
        spdlog::warn("processes stay at home: {}", reason);
      }
      return true;
    }
  }
  return false;
}

}  // namespace ssi
