#include "job/wide/preload/settings.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>

namespace ssi::wide {

namespace {

char** FindVariable(std::string_view name) {
  for (char** at = environ; at != nullptr && *at != nullptr; ++at) {
    if (std::string_view(*at).starts_with(name) && (*at)[name.size()] == '=') {
      return at;
    }
  }
  return nullptr;
}

}  // namespace

const char* ValueOf(std::string_view name) {
  char** found = FindVariable(name);
  return found == nullptr ? "" : *found + name.size() + 1;
}

unsigned NumberOf(std::string_view name) {
  const std::string_view text = ValueOf(name);
  unsigned number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return number;
}

void Replace(std::string_view name,
             std::initializer_list<std::string_view> parts) {
  // Not from the heap, where a leak checker would report it.
  static char storage[16384];
  static std::size_t used = 0;
  std::size_t size = name.size() + sizeof "=";
  for (const auto part : parts) {
    size += part.size();
  }
  char** found = FindVariable(name);
  if (found == nullptr || size > sizeof storage - used) {
    return;
  }
  char* end = std::copy(name.begin(), name.end(), storage + used);
  *end++ = '=';
  for (const auto part : parts) {
    end = std::copy(part.begin(), part.end(), end);
  }
  *found = storage + used;
  used += size;
}

void ReplaceItem(std::string_view name, std::string_view item,
                 std::string_view replacement) {
  const std::string_view list = ValueOf(name);
  for (std::size_t at = 0; at < list.size();) {
    const auto end = std::min(list.find_first_of(" :", at), list.size());
    if (std::string_view(list.data() + at, end - at) == item) {
      Replace(name, {{list.data(), at}, replacement, list.data() + end});
      return;
    }
    at = end + 1;
  }
}

std::string_view BaseName(std::string_view path) {
  path.remove_prefix(path.rfind('/') + 1);
  return path;
}

bool IsAnyOf(std::string_view text,
             std::initializer_list<std::string_view> all) {
  return std::ranges::contains(all, text);
}

bool StartsWithAnyOf(std::string_view text,
                     std::initializer_list<std::string_view> all) {
  return std::ranges::any_of(
      all, [text](auto start) { return text.starts_with(start); });
}

}  // namespace ssi::wide
