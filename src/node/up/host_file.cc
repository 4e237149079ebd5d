// Parses the host file formats of MPI, PBS, SGE and GNU parallel.
#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <map>
#include <sstream>

#include "base/files.h"
#include "base/text_lines.h"
#include "node/up/host_list.h"

namespace ssi::up {

namespace {

using LineWords = std::vector<std::string>;

// KEY=VALUE keys of MPI host files. Those in kOtherKeys control placement
// within a machine, which is the balancer's job, and are ignored.
constexpr std::array kSlotKeys = {"slots", "cpu", "cpus", "count"};
constexpr std::array kMaxSlotKeys = {"max_slots", "max-slots", "slots_max",
                                     "slots-max", "cpu_max",   "cpu-max",
                                     "max_cpu",   "max-cpu",   "count_max",
                                     "count-max", "max_count", "max-count"};
constexpr std::array kUserKeys = {"user", "username", "user-name", "user_name"};
constexpr std::array kOtherKeys = {"binding",
                                   "map",
                                   "ifhn",
                                   "ifaddr",
                                   "sockets",
                                   "boards",
                                   "cores",
                                   "sockets_per_board",
                                   "sockets-per-board",
                                   "cores_per_socket",
                                   "cores-per-socket"};

template <std::size_t N>
bool IsOneOf(const std::array<const char*, N>& keys, std::string_view key) {
  return std::ranges::contains(keys, key);
}

// Open MPI allows C++ comments as well as "#". They start only at the beginning
// of a word, because slashes inside a word belong to a URL or a path.
std::string WithoutComments(std::string_view line, bool& in_comment) {
  std::string kept;
  while (!line.empty()) {
    const bool at_word =
        kept.empty() ||
        std::isspace(static_cast<unsigned char>(kept.back())) != 0;
    if (in_comment ? line.starts_with("*/")
                   : at_word && line.starts_with("/*")) {
      in_comment = !in_comment;
      line.remove_prefix(2);
      continue;
    }
    if (!in_comment) {
      if (line.starts_with('#') || (at_word && line.starts_with("//"))) {
        break;
      }
      kept += line.front();
    }
    line.remove_prefix(1);
  }
  return kept;
}

// Splits `line` into words, ignoring spaces around "=" and ",".
LineWords WordsOf(std::string line) {
  // No-break space, as in text pasted from a web page.
  constexpr std::string_view kNoBreakSpace = "\xC2\xA0";
  for (auto at = line.find(kNoBreakSpace); at != std::string::npos;
       at = line.find(kNoBreakSpace, at)) {
    line.replace(at, kNoBreakSpace.size(), " ");
  }
  LineWords words;
  std::istringstream stream(line);
  for (std::string word; stream >> word;) {
    bool goes_on =
        !words.empty() &&
        (words.back().ends_with('=') || words.back().ends_with(',') ||
         word.starts_with('=') || word.starts_with(','));
    if (goes_on) {
      words.back() += word;
    } else {
      words.push_back(word);
    }
  }
  return words;
}

struct Extras {
  unsigned slots = 0;
  unsigned most = 0;
  std::string user{};
  std::uint16_t port = 0;
};

Status TakePair(std::string_view word, Extras& extras) {
  auto equals = word.find('=');
  if (equals == std::string_view::npos) {
    return Fail(ErrorCode::kInvalid,
                "unexpected \"{}\" after the host: write one host per line, or "
                "separate them with commas",
                word);
  }
  auto key = word.substr(0, equals);
  auto value = word.substr(equals + 1);
  if (IsOneOf(kOtherKeys, key)) {
    return {};
  }
  if (IsOneOf(kUserKeys, key)) {
    extras.user = value;
    return {};
  }
  auto number = ParseNumber<std::uint16_t>(value);
  bool is_slots = IsOneOf(kSlotKeys, key);
  if (!is_slots && !IsOneOf(kMaxSlotKeys, key) && key != "port") {
    return Fail(
        ErrorCode::kInvalid,
        "unknown option \"{}\" (expected slots=, max_slots=, user=, port=)",
        word);
  }
  if (!number || *number == 0) {
    return Fail(ErrorCode::kInvalid,
                "\"{}\": expected a number from 1 to 65535", word);
  }
  if (key == "port") {
    extras.port = *number;
  } else {
    (is_slots ? extras.slots : extras.most) = *number;
  }
  return {};
}

Result<Extras> ParseExtras(const LineWords& words) {
  Extras extras;
  if (words.size() < 2) {
    return extras;
  }
  // SGE: "n1 4 all.q@n1 <NULL>".
  auto number = ParseNumber<std::uint16_t>(words[1]);
  if (number && *number > 0 &&
      (words.size() == 2 || words[2].find('@') != std::string::npos)) {
    extras.slots = *number;
    return extras;
  }
  for (std::size_t i = 1; i < words.size(); ++i) {
    SSI_TRY(TakePair(words[i], extras));
  }
  return extras;
}

bool IsAddress(const std::string& text) {
  in6_addr ignored{};
  return ::inet_pton(AF_INET, text.c_str(), &ignored) == 1 ||
         ::inet_pton(AF_INET6, text.c_str(), &ignored) == 1;
}

// Rejects lines in other programs' formats that do not select hosts.
Status CheckNamesHosts(const LineWords& words) {
  const bool has_name = words.size() > 1 &&
                        words[1].find('=') == std::string::npos &&
                        !ParseNumber<unsigned>(words[1]);
  const char* trouble = nullptr;
  if (has_name && IsAddress(words[0])) {
    trouble =
        "this looks like /etc/hosts, which also lists unrelated machines: "
        "select the ones you want, as in `awk '/node/ {print $2}' /etc/hosts | "
        "ssictl up --hosts -`";
  } else if (words[0].starts_with('+')) {
    trouble =
        "Open MPI's +n and +e refer to the machines of a batch job: inside one "
        "`ssictl up` needs no file, and elsewhere it needs host names";
  } else if (words[0] == "rank" && words.size() > 1 &&
             words[1].find('=') != std::string::npos) {
    trouble =
        "this is an Open MPI rank file: pass its host file, or write one host "
        "per line";
  } else if (words[0] == "..") {
    trouble =
        "for GNU parallel's \"..\", also pass that file: --hosts "
        "~/.parallel/sshloginfile";
  }
  return trouble == nullptr ? Status()
                            : Fail(ErrorCode::kInvalid, "{}", trouble);
}

// Strips GNU parallel's optional "@GROUP/" and "CPUS/" prefixes. Returns the
// CPU count, or 0.
unsigned CutGroupAndCpus(std::string& word) {
  if (word.starts_with('@')) {
    const auto slash = word.find('/');
    word.erase(0, slash == std::string::npos ? slash : slash + 1);
  }
  const auto slash = word.find('/');
  const auto cpus =
      ParseNumber<unsigned>(std::string_view(word).substr(0, slash));
  if (slash == std::string::npos || !cpus) {
    return 0;
  }
  word.erase(0, slash + 1);
  return *cpus;
}

// Rewrites GNU parallel's "ssh -p 2222 me@n1" to "me@n1 port=2222". Other lines
// are returned unchanged.
Result<LineWords> WithoutSsh(LineWords words) {
  const bool is_ssh = words[0] == "ssh" || words[0].ends_with("/ssh");
  if (words.size() < 2 ||
      !(is_ssh || words[0].starts_with('/') || words[1].starts_with('-'))) {
    return words;
  }
  LineWords plain = {""};
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string& word = words[i];
    const bool is_known = word.starts_with("-p") || word.starts_with("-l");
    if (is_ssh && is_known && (word.size() > 2 || i + 1 < words.size())) {
      plain.push_back((word[1] == 'p' ? "port=" : "user=") +
                      (word.size() > 2 ? word.substr(2) : words[++i]));
    } else if (is_ssh && plain[0].empty() && !word.starts_with('-')) {
      plain[0] = word;
    } else {
      plain[0].clear();
      break;
    }
  }
  if (plain[0].empty()) {
    return Fail(
        ErrorCode::kInvalid,
        "the only supported login command is `ssh -p PORT -l USER HOST`: write "
        "just the host, and put the rest in ~/.ssh/config");
  }
  return plain;
}

Result<std::vector<Host>> ParseLine(LineWords line) {
  const unsigned cpus = CutGroupAndCpus(line[0]);
  // Skip a bare group name, and ":" (this machine, which is always a member).
  if (line.size() == 1 && (line[0].empty() || line[0] == ":")) {
    return std::vector<Host>();
  }
  SSI_TRY(CheckNamesHosts(line));
  SSI_ASSIGN(LineWords words, WithoutSsh(std::move(line)));
  SSI_ASSIGN(auto hosts, ParseHosts(words[0]));
  SSI_ASSIGN(Extras extras, ParseExtras(words));
  for (auto& host : hosts) {
    for (unsigned slots : {cpus, extras.most, extras.slots}) {
      host.slots = slots != 0 ? slots : host.slots;
    }
    host.user = extras.user.empty() ? host.user : extras.user;
    host.port = extras.port != 0 ? extras.port : host.port;
  }
  return hosts;
}

// Accumulates the hosts from the lines of a file.
class HostsOfFile {
 public:
  Status Take(LineWords words) {
    if (words.empty()) {
      return {};
    }
    // Open MPI: "^n1" excludes n1, wherever else it appears.
    const bool is_left_out = words[0].starts_with('^');
    words[0].erase(0, is_left_out ? 1 : 0);
    SSI_ASSIGN(auto found, ParseLine(std::move(words)));
    for (const auto& host : found) {
      if (is_left_out) {
        left_out_.push_back(host.name);
      } else {
        Add(host);
      }
    }
    return {};
  }

  [[nodiscard]] std::vector<Host> All() const {
    std::vector<Host> all = hosts_;
    std::erase_if(all, [this](const Host& host) {
      return std::ranges::contains(left_out_, host.name);
    });
    return all;
  }

 private:
  void Add(const Host& host) {
    auto [at, is_new] = indexes_.try_emplace(FormatHost(host), hosts_.size());
    if (is_new) {
      hosts_.push_back(host);
      return;
    }
    // PBS lists a host once per slot.
    Host& known = hosts_[at->second];
    known.slots = std::max(known.slots, 1U) + std::max(host.slots, 1U);
  }

  std::vector<Host> hosts_;
  std::map<std::string, std::size_t> indexes_;  // index into hosts_
  std::vector<std::string> left_out_;
};

}  // namespace

Result<std::vector<Host>> ParseHostFile(std::string_view bytes) {
  SSI_ASSIGN(std::string text, CleanText(bytes));
  HostsOfFile hosts;
  std::istringstream lines(text);
  int number = 0;
  bool in_comment = false;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    auto words = WordsOf(WithoutComments(line, in_comment));
    if (auto taken = hosts.Take(std::move(words)); !taken) {
      return std::unexpected(
          taken.error().WithContext(fmt::format("line {}", number)));
    }
  }
  if (in_comment) {
    return Fail(ErrorCode::kInvalid, "a comment has /* and no */");
  }
  return hosts.All();
}

}  // namespace ssi::up
