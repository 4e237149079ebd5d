#include "fs/cache/nfs_attributes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <chrono>

#include "base/files.h"

namespace ssi {

namespace {

FileIdentity IdentityIn(const struct statx& info) {
  const auto nanos = [](const statx_timestamp& time) {
    return InNanos(timespec{time.tv_sec, time.tv_nsec}).count();
  };
  return {::makedev(info.stx_dev_major, info.stx_dev_minor), info.stx_ino,
          info.stx_size, nanos(info.stx_mtime), nanos(info.stx_ctime)};
}

Nanos SecondsInOption(std::string_view options, std::string_view key,
                      unsigned otherwise) {
  const std::size_t at = options.find(key);
  if (at == std::string_view::npos) {
    return std::chrono::seconds(otherwise);
  }
  options.remove_prefix(at + key.size());
  return std::chrono::seconds(
      ParseNumber<unsigned>(options.substr(0, options.find(','))).value_or(0));
}

}  // namespace

std::optional<FileIdentity> StatIdentity(const UniqueFd& file, int sync) {
  struct statx info {};
  if (::statx(file.get(), "", AT_EMPTY_PATH | sync,
              STATX_INO | STATX_SIZE | STATX_MTIME | STATX_CTIME, &info) != 0) {
    return std::nullopt;
  }
  return IdentityIn(info);
}

// On the server, further stores to a dirty page leave the timestamps alone
// until it is written back, usually after half a minute.
bool IsUnchangedOnServer(const UniqueFd& file, const FileIdentity& identity) {
  constexpr std::chrono::minutes kMinAge{1};
  return SystemClock().Real() - Nanos(identity.ctime_ns) > kMinAge &&
         StatIdentity(file, AT_STATX_FORCE_SYNC) == identity;
}

ClientPages PagesOnClient(const UniqueFd& file, const FileIdentity& identity) {
  // A store through a mapping shows only once its page has been written back.
  if (::sync_file_range(file.get(), 0, 0,
                        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
                            SYNC_FILE_RANGE_WAIT_AFTER) != 0) {
    return ClientPages::kChanged;
  }
  // If nothing is requested, the mask names the attributes that the client
  // still trusts. A lock or ESTALE makes it distrust them, and drop the pages.
  struct statx info {};
  if (::statx(file.get(), "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &info) !=
          0 ||
      IdentityIn(info) != identity) {
    return ClientPages::kChanged;
  }
  return (info.stx_mask & STATX_MTIME) != 0 ? ClientPages::kKept
                                            : ClientPages::kDropped;
}

// The kernel shows noac and actimeo in these two, and omits defaults.
Nanos AttributeLifetime(std::string_view options) {
  return std::min(SecondsInOption(options, ",acregmin=", 3),
                  SecondsInOption(options, ",acregmax=", 60));
}

// The result is a whole tick or nothing, because `ctime` is the server's time.
Nanos TimeToSettle(Nanos ctime, Nanos now) {
  using namespace std::chrono_literals;
  constexpr Nanos kMaxClockOffset = 5s;
  const Nanos tick = ctime % 1s == 0s ? 2s : Nanos(20ms);
  return now - ctime > tick + kMaxClockOffset ? 0s : tick;
}

}  // namespace ssi
