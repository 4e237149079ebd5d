#include "base/mounts.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <sstream>

#include "base/files.h"
#include "base/unique_fd.h"

namespace ssi {

namespace {

// mountinfo escapes white space and the like in octal: "\040".
std::string Unescape(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    auto code = text[0] == '\\' && text.size() >= 4
                    ? ParseNumber<unsigned>(text.substr(1, 3), 8)
                    : std::nullopt;
    out += code ? static_cast<char>(*code) : text[0];
    text.remove_prefix(code ? 4 : 1);
  }
  return out;
}

}  // namespace

// 36 35 98:0 /root /mount/point rw,noatime master:1 - ext3 /dev/root rw
Mounts ParseMounts(std::string_view mountinfo) {
  Mounts mounts;
  std::istringstream lines{std::string(mountinfo)};
  for (std::string line; std::getline(lines, line);) {
    auto second = line.find(" - ");
    if (second == std::string::npos) {
      continue;
    }
    auto number = ParseNumber<std::uint64_t>(line.substr(0, line.find(' ')));
    std::istringstream rest(line.substr(second + 3));
    MountedFileSystem mounted;
    std::istringstream first(line);
    std::string skipped;
    first >> skipped >> skipped >> mounted.device >> mounted.root >>
        mounted.point;
    mounted.root = Unescape(mounted.root);
    mounted.point = Unescape(mounted.point);
    rest >> mounted.type >> mounted.source >> mounted.options;
    if (number) {
      mounted.source = Unescape(mounted.source);
      mounts.emplace(*number, std::move(mounted));
    }
  }
  return mounts;
}

Result<Mounts> ReadMounts() {
  SSI_ASSIGN(std::string text, ReadFile("/proc/self/mountinfo"));
  return ParseMounts(text);
}

bool StatWithMount(int directory, const char* path, int flags, unsigned mask,
                   struct statx& info) {
  if (::statx(directory, path, flags, mask | STATX_MNT_ID, &info) != 0) {
    return false;
  }
  if ((info.stx_mask & STATX_MNT_ID) != 0) {
    return true;
  }
  UniqueFd opened;
  if (*path != '\0') {
    const int follows = (flags & AT_SYMLINK_NOFOLLOW) != 0 ? O_NOFOLLOW : 0;
    opened.Reset(::openat(directory, path, O_PATH | O_CLOEXEC | follows));
    if (!opened.valid()) {
      return false;
    }
  }
  constexpr std::string_view kField = "mnt_id:";
  const std::string text =
      ReadFile(fmt::format("/proc/self/fdinfo/{}",
                           opened.valid() ? opened.get() : directory))
          .value_or("");
  if (const auto at = text.find(kField); at != std::string::npos) {
    info.stx_mnt_id = std::strtoull(&text[at + kField.size()], nullptr, 10);
  }
  return true;
}

bool NamesServer(std::string_view source) {
  if (source.starts_with("//")) {
    source.remove_prefix(2);
    source = source.substr(0, source.find('/'));
  } else {
    auto end = source.find(":/");
    if (end == std::string_view::npos) {
      return false;
    }
    source = source.substr(0, end);
  }
  source = source.substr(source.find('@') + 1);  // npos + 1 is 0
  return !source.empty() && !source.starts_with("localhost") &&
         !source.starts_with("127.") && source != "[::1]" && source != "::1";
}

}  // namespace ssi
