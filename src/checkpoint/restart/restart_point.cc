#include "checkpoint/restart/restart_point.h"

#include <algorithm>
#include <filesystem>

#include "base/files.h"
#include "checkpoint/checkpoint_options.h"
#include "checkpoint/store/store.h"

namespace ssi {

Result<RestartPoint> FindRestartPoint(const std::string& path) {
  using checkpoint::Store;
  RestartPoint as_directory{path, std::nullopt};
  const std::filesystem::path parts(path);
  const auto number = ParseNumber<unsigned>(parts.filename().string());
  // A checkpoint directory may have a number as its name, such as a job id.
  if (!number || Store::OpenToRead(path)) {
    return as_directory;
  }
  const auto store = Store::OpenToRead(parts.parent_path());
  if (!store) {
    return as_directory;
  }
  SSI_ASSIGN(const auto numbers, store->Numbers());
  if (std::ranges::none_of(numbers, [&store](unsigned each) {
        return store->Read(each).has_value();
      })) {
    return as_directory;
  }
  if (!std::ranges::contains(numbers, *number)) {
    return Fail(ErrorCode::kInvalid, "{} has no checkpoint {}{}",
                store->directory(), *number,
                RestartHint(store->directory(), numbers.back()));
  }
  return RestartPoint{store->directory(),
                      NamedCheckpoint{*number, numbers.back()}};
}

}  // namespace ssi
