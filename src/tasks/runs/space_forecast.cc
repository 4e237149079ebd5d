#include "tasks/runs/space_forecast.h"

#include <sys/statvfs.h>

#include <algorithm>

#include "base/files.h"
#include "base/path_names.h"
#include "base/paths.h"

namespace ssi::tasks {

namespace {

constexpr std::uint64_t kNoteworthySpace = std::uint64_t{100} << 20;
// statvfs(2) does not show most quotas. Those of homes begin at this size.
constexpr std::uint64_t kSmallHomeQuota = std::uint64_t{10} << 30;
constexpr unsigned kSampledImages = 8;
constexpr Nanos kImageSampleInterval = std::chrono::minutes(5);

}  // namespace

std::string DescribeSpace(const SpaceFacts& facts) {
  constexpr const char* kCure =
      "make room, run fewer tasks at once (--jobs), or keep checkpoints on a "
      "scratch file system (SSI_STATE_DIR)";
  const std::string need = fmt::format(
      "checkpoints will need about {} in {} ({} task{} with {} images of {}, "
      "and {} of programs and libraries)",
      FormatSize(facts.needed()), facts.directory, facts.tasks,
      facts.tasks == 1 ? "" : "s", facts.images_per_task,
      FormatSize(facts.image), FormatSize(facts.programs));
  if (facts.needed() > facts.available) {
    return fmt::format("warning: {}, but there is room for only {}: {}", need,
                       FormatSize(facts.available), kCure);
  }
  if (facts.is_in_home && facts.needed() > kSmallHomeQuota) {
    return fmt::format(
        "warning: {}; if that exceeds the quota of your home directory, {}",
        need, kCure);
  }
  return fmt::format("{}; there is room for {}, unless a quota allows less",
                     need, FormatSize(facts.available));
}

std::string SpaceForecast::OnImage(std::uint64_t task, std::uint64_t tasks) {
  const Nanos now = SystemClock().Monotonic();
  if (++samples_ > kSampledImages && now - sampled_at_ < kImageSampleInterval) {
    return "";
  }
  sampled_at_ = now;
  const std::uint64_t size = run_.ImageSize(task);
  struct statvfs disk{};
  if (size == 0 || ::statvfs(run_.path().c_str(), &disk) != 0) {
    return "";
  }
  if (sizes_.size() == kSampledImages) {
    sizes_.erase(sizes_.begin());
  }
  sizes_[task] = size;
  // The next image is written before the oldest is removed.
  SpaceFacts facts{
      .directory = DirectoryOf(run_.path()),
      .images_per_task = options_.keep.value_or(2) + 1U,
      .tasks = std::max<std::uint64_t>(tasks, 1),
      .available = disk.f_bavail * disk.f_frsize,
      .is_in_home = IsInOrBelow(run_.path(), HomeDir().value_or("/home")),
      .programs = DiskUsageOf(programs_.empty() ? run_.Programs() : programs_)};
  for (const auto& [id, each] : sizes_) {
    facts.image += each / sizes_.size();
  }
  const bool has_grown =
      facts.needed() >= std::max(2 * announced_, kNoteworthySpace);
  if (!has_grown && (has_warned_ || facts.needed() <= facts.available)) {
    return "";
  }
  facts.available += facts.needed() > facts.available
                         ? DiskUsageOf(run_.Saved()) + facts.programs
                         : 0;
  has_warned_ = facts.needed() > facts.available;
  announced_ = has_grown || has_warned_ ? facts.needed() : announced_;
  return has_grown || has_warned_ ? DescribeSpace(facts) : "";
}

}  // namespace ssi::tasks
