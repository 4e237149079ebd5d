#include "job/relay/outputs/own_messages.h"

#include <algorithm>
#include <ranges>

#include "base/files.h"
#include "base/paths.h"
#include "base/printable.h"

namespace ssi {

void RememberMessage(const std::string& directory, std::string_view message) {
  constexpr std::size_t kMaxRememberedBytes = std::size_t{256} << 10;
  if (std::ranges::count(message, '\n') < 2) {
    return;
  }
  std::string all = RememberedMessages(directory);
  const std::string entry = PrintableLines(message) + '\0';
  if (all.contains(entry) || !MakeMissingDirectories(directory)) {
    return;
  }
  all += entry;
  if (all.size() > kMaxRememberedBytes) {
    all.erase(0, all.find('\0', all.size() - kMaxRememberedBytes) + 1);
  }
  (void)WriteFileAtomically(directory + "/messages", all, 0600);
}

std::string RememberedMessages(const std::string& directory) {
  return ReadFile(directory + "/messages").value_or("");
}

bool IsOnlyMessages(std::string_view text, std::string_view remembered) {
  while (text.starts_with("ssirun: ") && text.contains('\n')) {
    std::size_t length = text.find('\n') + 1;
    for (const auto entry : std::views::split(remembered, '\0')) {
      if (text.starts_with(std::string_view(entry.begin(), entry.end()))) {
        length = std::max(length, entry.size());
      }
    }
    text.remove_prefix(length);
  }
  return text.empty();
}

}  // namespace ssi
