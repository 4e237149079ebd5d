#include "base/files.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include <array>
#include <cctype>
#include <cerrno>

#include "base/fd_reserve.h"
#include "base/unique_fd.h"

namespace ssi {

Result<std::string> ReadFile(const std::string& path, std::size_t limit) {
  SSI_ASSIGN(UniqueFd fd, OpenShortLived(path, O_RDONLY));
  std::string contents;
  std::array<char, 16384> buffer;
  for (;;) {
    ssize_t n = ::read(fd.get(), buffer.data(), buffer.size());
    if (n < 0) {
      if (errno == EINTR) {
        continue;
      }
      return FailErrno(errno, "read {}", path);
    }
    if (n == 0) {
      return contents;
    }
    contents.append(buffer.data(), static_cast<std::size_t>(n));
    if (contents.size() > limit) {
      return Fail(ErrorCode::kInvalid, "{} is larger than {} bytes", path,
                  limit);
    }
  }
}

Status WriteFileAtomically(const std::string& path, std::string_view contents,
                           unsigned mode) {
  std::string temporary = fmt::format("{}.tmp.{}", path, ::getpid());
  {
    SSI_ASSIGN(UniqueFd fd,
               Open(temporary, O_WRONLY | O_CREAT | O_TRUNC, mode));
    auto status = WriteAll(fd.get(), contents.data(), contents.size());
    if (status && ::fsync(fd.get()) != 0) {
      status = FailErrno(errno, "fsync");
    }
    if (!status) {
      ::unlink(temporary.c_str());
      return std::unexpected(status.error().WithContext(path));
    }
  }
  if (::rename(temporary.c_str(), path.c_str()) != 0) {
    int err = errno;
    ::unlink(temporary.c_str());
    return FailErrno(err, "rename to {}", path);
  }
  return {};
}

Status WriteProcFile(const std::string& path, std::string_view contents) {
  SSI_ASSIGN(UniqueFd fd, Open(path, O_WRONLY));
  ssize_t n = ::write(fd.get(), contents.data(), contents.size());
  if (n != static_cast<ssize_t>(contents.size())) {
    return FailErrno(n < 0 ? errno : EIO, "write {}", path);
  }
  return {};
}

namespace {

// Returns the bytes in a unit such as "G", "GB" or "GiB", in either case.
std::optional<std::uint64_t> BytesInUnit(std::string unit) {
  for (char& c : unit) {
    c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  }
  if (unit.empty() || unit == "B") {
    return 1;
  }
  const auto power = std::string_view("KMGT").find(unit[0]);
  unit.erase(0, 1);
  if (power == std::string_view::npos ||
      !(unit.empty() || unit == "B" || unit == "IB")) {
    return std::nullopt;
  }
  return std::uint64_t{1024} << (10 * power);
}

}  // namespace

// A fraction is rounded up, because 0 often means "no limit".
std::optional<std::uint64_t> ParseSize(std::string_view text) {
  std::string digits(text.substr(0, text.find_first_not_of("0123456789.")));
  text.remove_prefix(digits.size());
  const auto unit =
      BytesInUnit(std::string(text.substr(text.starts_with(' ') ? 1 : 0)));
  std::size_t decimals = 0;
  if (const auto point = digits.find('.'); point != std::string::npos) {
    digits.erase(point, 1);
    decimals = digits.size() - point;
  }
  const auto number = ParseNumber<std::uint64_t>(digits);
  if (!number || !unit || (decimals > 0 && *unit == 1)) {
    return std::nullopt;
  }
  __uint128_t bytes = __uint128_t{*number} * *unit;
  for (; decimals > 0; --decimals) {
    bytes = (bytes + 9) / 10;
  }
  return bytes > UINT64_MAX ? std::nullopt
                            : std::optional(static_cast<std::uint64_t>(bytes));
}

std::string FormatSize(std::uint64_t bytes) {
  constexpr std::array kUnits = {"B", "KiB", "MiB", "GiB", "TiB"};
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  while (value >= 1024 && unit + 1 < kUnits.size()) {
    value /= 1024;
    ++unit;
  }
  return unit == 0 ? fmt::format("{} B", bytes)
                   : fmt::format("{:.1f} {}", value, kUnits[unit]);
}

}  // namespace ssi
