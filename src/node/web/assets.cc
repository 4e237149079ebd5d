#include "node/web/assets.h"

#include <array>
#include <span>
#include <utility>

namespace ssi::web {

namespace {

// Must match the table in page_blob.S.
struct EmbeddedFile {
  const char* name;
  const char* begin;
  const char* end;
};
// NOLINTNEXTLINE(readability-identifier-naming): a symbol of that file
extern "C" const EmbeddedFile ssi_page_files[];
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" const EmbeddedFile ssi_page_files_end[];

std::string_view TypeOf(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4>
      kTypes = {{{".html", "text/html; charset=utf-8"},
                 {".js", "text/javascript; charset=utf-8"},
                 {".css", "text/css; charset=utf-8"},
                 {".svg", "image/svg+xml"}}};
  for (const auto& [end, type] : kTypes) {
    if (name.ends_with(end)) {
      return type;
    }
  }
  return "application/octet-stream";
}

}  // namespace

std::optional<Asset> FindAsset(std::string_view path) {
  if (!path.starts_with('/')) {
    return std::nullopt;
  }
  auto name = path == "/" ? "index.html" : path.substr(1);
  for (const auto& file : std::span(ssi_page_files, ssi_page_files_end)) {
    if (name == file.name) {
      return Asset{TypeOf(name), {file.begin, file.end}};
    }
  }
  return std::nullopt;
}

}  // namespace ssi::web
