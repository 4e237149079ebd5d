#include "process/procfs/own_file.h"

#include <array>

#include "base/files.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

struct Name {
  std::string_view name;
  OwnFile file;
};
// auxv is omitted because the stand-in's is still correct.
constexpr std::array kNames = {Name{"maps", OwnFile::kMaps},
                               Name{"smaps", OwnFile::kSmaps},
                               Name{"numa_maps", OwnFile::kNumaMaps},
                               Name{"smaps_rollup", OwnFile::kSmapsRollup},
                               Name{"statm", OwnFile::kStatm},
                               Name{"stat", OwnFile::kStat},
                               Name{"status", OwnFile::kStatus},
                               Name{"mem", OwnFile::kMemory},
                               Name{"pagemap", OwnFile::kPagemap},
                               Name{"cmdline", OwnFile::kCommandLine},
                               Name{"environ", OwnFile::kEnvironment},
                               Name{"clear_refs", OwnFile::kClearRefs}};
static_assert(kNames.size() + 1 == kOwnFileCount);

}  // namespace

OwnFileName FindOwnFile(std::string_view path, HostPid pid) {
  std::string own = ProcPath(pid, "");
  if (!path.starts_with(own)) {
    return {};
  }
  path.remove_prefix(own.size());
  OwnFileName found;
  constexpr std::string_view kTask = "task/";
  if (path.starts_with(kTask)) {
    path.remove_prefix(kTask.size());
    auto slash = path.find('/');
    auto thread = ParseNumber<std::int32_t>(path.substr(0, slash));
    if (!thread || slash == std::string_view::npos) {
      return {};
    }
    found.thread = *thread;
    path.remove_prefix(slash + 1);
  }
  for (const auto& name : kNames) {
    if (name.name == path) {
      found.file = name.file;
      return found;
    }
  }
  return {};
}

}  // namespace ssi
