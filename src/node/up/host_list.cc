#include "node/up/host_list.h"

#include <arpa/inet.h>

#include <algorithm>

#include "base/files.h"

namespace ssi::up {

namespace {

// A number after a colon is a port from this value up: no machine has that many
// CPUs, and no unprivileged server listens below it.
constexpr unsigned kFirstPort = 1024;

bool IsV6Address(std::string_view text) {
  in6_addr ignored{};
  const std::string without_zone(text.substr(0, text.find('%')));
  return ::inet_pton(AF_INET6, without_zone.c_str(), &ignored) == 1;
}

// Rejects invalid characters, and a leading "-", which ssh would parse as an
// option.
Status CheckHostName(std::string_view name) {
  if (IsV6Address(name)) {
    return {};
  }
  auto is_good = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_' ||
           static_cast<unsigned char>(c) >= 0x80;
  };
  if (name.empty() || name.front() == '-' ||
      !std::ranges::all_of(name, is_good)) {
    return Fail(ErrorCode::kInvalid, "\"{}\" is not a valid host name", name);
  }
  return {};
}

// `text` is the part after the colon.
Status TakeNumber(std::string_view text, bool port_only, Host& host) {
  auto number = ParseNumber<std::uint16_t>(text);
  if (!number || *number == 0) {
    return Fail(ErrorCode::kInvalid,
                "\"{}\" after a colon is neither slots nor a port", text);
  }
  if (port_only || *number >= kFirstPort) {
    host.port = *number;
  } else {
    host.slots = *number;
  }
  return {};
}

// Strips any ":NUMBER" suffix from `text` and stores the number in `host`.
Status CutNumber(std::string_view& text, bool port_only, Host& host) {
  if (IsV6Address(text)) {
    return {};
  }
  auto close = text.starts_with('[') ? text.find(']') : std::string_view::npos;
  bool is_address =
      close != std::string_view::npos && IsV6Address(text.substr(1, close - 1));
  auto colon = text.find(':', is_address ? close : 0);
  if (colon != std::string_view::npos) {
    SSI_TRY(TakeNumber(text.substr(colon + 1), port_only || is_address, host));
    text = text.substr(0, colon);
  }
  if (is_address) {
    text = text.substr(1, close - 1);
  }
  return {};
}

Status ParseItem(std::string_view item, std::vector<Host>& hosts) {
  constexpr std::string_view kScheme = "ssh://";
  bool is_link = item.starts_with(kScheme);
  if (is_link) {
    item.remove_prefix(kScheme.size());
    item = item.substr(0, item.find('/'));
  }
  Host host;
  if (auto at = item.rfind('@'); at != std::string_view::npos) {
    host.user = item.substr(0, at);
    item.remove_prefix(at + 1);
    if (host.user.find(':') != std::string::npos) {
      return Fail(ErrorCode::kInvalid,
                  "leave the password out of USER:PASSWORD@HOST: it is asked "
                  "for on the terminal");
    }
    if (host.user.empty() || host.user.front() == '-') {
      return Fail(ErrorCode::kInvalid, "\"{}\" is not a valid user name",
                  host.user);
    }
  }
  SSI_TRY(CutNumber(item, is_link || !host.user.empty(), host));
  std::vector<std::string> names = {std::string(item)};
  if (!IsV6Address(item)) {
    SSI_ASSIGN(names, ExpandHostRange(item));
  }
  for (auto& name : names) {
    SSI_TRY(CheckHostName(name));
    host.name = std::move(name);
    hosts.push_back(host);
  }
  return {};
}

}  // namespace

std::string FormatHost(const Host& host) {
  bool is_address = host.name.find(':') != std::string::npos;
  std::string text = host.user.empty() ? "" : host.user + "@";
  if (host.port == 0) {
    return text + host.name;
  }
  // Without the scheme, ParseHosts would read a low port as a slot count.
  if (host.user.empty() && !is_address && host.port < kFirstPort) {
    text = "ssh://";
  }
  return fmt::format(fmt::runtime(is_address ? "{}[{}]:{}" : "{}{}:{}"), text,
                     host.name, host.port);
}

Result<std::vector<Host>> ParseHosts(std::string_view word) {
  std::vector<Host> hosts;
  int depth = 0;
  std::size_t begin = 0;
  for (std::size_t i = 0; i <= word.size(); ++i) {
    char c = i < word.size() ? word[i] : ',';
    depth += c == '[' ? 1 : c == ']' ? -1 : 0;
    if (c == ',' && (depth == 0 || i == word.size())) {
      if (i > begin) {
        SSI_TRY(ParseItem(word.substr(begin, i - begin), hosts));
      }
      begin = i + 1;
    }
  }
  return hosts;
}

void AddHosts(const std::vector<Host>& more, std::vector<Host>& hosts) {
  for (const auto& host : more) {
    bool is_there = std::ranges::any_of(
        hosts, [&](const Host& known) { return known.SameAs(host); });
    if (!is_there) {
      hosts.push_back(host);
    }
  }
}

}  // namespace ssi::up
