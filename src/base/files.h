// Helpers that read and write small files (including /proc) in one piece, and
// that parse and format numbers and sizes. Used throughout ssi.
#ifndef SSI_BASE_FILES_H_
#define SSI_BASE_FILES_H_

#include <charconv>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi {

// Reads a whole file; kInvalid if it exceeds `limit` bytes. Works on /proc.
Result<std::string> ReadFile(const std::string& path,
                             std::size_t limit = std::size_t{64} << 20);
// Writes a temporary file in the same directory, syncs it and renames it to
// `path`, so that a full disk or a crash leaves the old file intact.
Status WriteFileAtomically(const std::string& path, std::string_view contents,
                           unsigned mode);
// One write(2) to an existing file such as those in /proc.
Status WriteProcFile(const std::string& path, std::string_view contents);

// Parses all of `text` as an integer. Returns nullopt on failure.
template <std::integral T>
std::optional<T> ParseNumber(std::string_view text, int base = 10) {
  T value{};
  const char* end = text.data() + text.size();
  auto [at, error] = std::from_chars(text.data(), end, value, base);
  if (error != std::errc() || at != end) {
    return std::nullopt;
  }
  return value;
}

// Parses a byte count with an optional suffix K, M, G or T (powers of 1024),
// such as "512M". Returns nullopt on failure.
std::optional<std::uint64_t> ParseSize(std::string_view text);
// Formats a size for display, such as "1.5 MiB".
std::string FormatSize(std::uint64_t bytes);

}  // namespace ssi

#endif  // SSI_BASE_FILES_H_
