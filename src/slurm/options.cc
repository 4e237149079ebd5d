#include "slurm/options.h"

#include <getopt.h>

#include <algorithm>
#include <mutex>

#include "base/files.h"
#include "base/spawn.h"
#include "base/strings.h"

namespace ssi::slurm {

namespace {

struct GetoptTable {
  explicit GetoptTable(std::string_view table)
      : letters(table.starts_with('+') ? "+:" : "-:"),
        names(SplitAt(table.substr(table.starts_with('+') ? 1 : 0), ' ')) {
    for (int code = 256; std::string& name : names) {
      const int value = name.ends_with('=')   ? required_argument
                        : name.ends_with('?') ? optional_argument
                                              : no_argument;
      const char letter = name[1] == ',' ? name[0] : '\0';
      name.erase(name.find_last_not_of("=?") + 1);
      if (letter != 0) {
        letters += letter + std::string(static_cast<std::size_t>(value), ':');
        name.erase(0, 2);
      }
      rows.push_back(
          {name.c_str(), value, nullptr, letter != 0 ? letter : ++code});
    }
    rows.push_back({});
  }

  // `code` is the result of getopt_long.
  [[nodiscard]] BadOption::Fault FaultOf(int code,
                                         const std::string& word) const {
    using enum BadOption::Fault;
    const auto abbreviates = [&word](const std::string& name) {
      return ("--" + name).starts_with(word.substr(0, word.find('=')));
    };
    return code == ':'                               ? kLacksValue
           : std::ranges::any_of(names, abbreviates) ? kMisused
                                                     : kUnknown;
  }

  std::string letters;
  Words names;
  std::vector<option> rows;
};

}  // namespace

std::string AtSource(const std::string& source, const std::string& text) {
  return source.empty() ? text : fmt::format("{}: {}", source, text);
}

std::string Options::Word(const std::string& name) const {
  return fmt::format("--{}{}{}", name, Value(name).empty() ? "" : "=",
                     Value(name));
}

std::unexpected<Error> Options::Reject(const std::string& name,
                                       const std::string& why) const {
  return Fail(ErrorCode::kInvalid, "{}: {}",
              AtSource(Has(name) ? by_name.at(name).source : "", Word(name)),
              why);
}

void Options::Set(std::string name, Given given) {
  name = name == "tasks-per-node" ? "ntasks-per-node"
         : name == "cluster"      ? "clusters"
                                  : name;
  if (name == "requeue" || name == "no-requeue") {
    by_name.erase(name == "requeue" ? "no-requeue" : "requeue");
  }
  by_name[name] = std::move(given);
}

void Options::Override(const Options& stronger) {
  if (std::ranges::any_of(kMemoryOptions,
                          std::bind_front(&Options::Has, &stronger))) {
    std::erase_if(by_name, [](const auto& entry) {
      return std::ranges::contains(kMemoryOptions, entry.first);
    });
  }
  for (const auto& [name, given] : stronger.by_name) {
    Set(name, given);
  }
}

Result<Options> ParseOptions(
    std::string_view table, Words words, Words sources,
    const std::function<Status(const BadOption&, Options&)>& on_bad) {
  constexpr int kOperand = 1;
  static std::mutex getopt_state;
  const std::scoped_lock lock(getopt_state);
  const GetoptTable known(table);
  sources.resize(words.size());
  words.insert(words.begin(), "");
  const auto argv = ArgumentsOf(words);
  Options options;
  for (optind = 0;;) {
    const auto at = static_cast<std::size_t>(std::max(optind, 1));
    const int code =
        ::getopt_long(static_cast<int>(words.size()), argv.data(),
                      known.letters.c_str(), known.rows.data(), nullptr);
    if (code == -1) {
      options.operands.insert(options.operands.end(), words.begin() + optind,
                              words.end());
      return options;
    }
    if (code == kOperand) {
      options.operands.push_back(words[at]);
    } else if (code == '?' || code == ':') {
      SSI_TRY(
          on_bad({known.FaultOf(code, words[at]), words[at], sources[at - 1]},
                 options));
    } else {
      options.Set(std::ranges::find(known.rows, code, &option::val)->name,
                  {optarg == nullptr ? "" : optarg, sources[at - 1],
                   optarg != nullptr});
    }
  }
}

std::string ExpandPattern(std::string pattern,
                          const std::map<char, std::string>& fields) {
  constexpr unsigned kMaxWidth = 10;
  if (std::erase(pattern, '\\') > 0) {
    return pattern;
  }
  for (auto at = pattern.find('%'); at != std::string::npos;
       at = pattern.find('%', at)) {
    const auto letter = std::min(
        pattern.find_first_not_of("0123456789", at + 1), pattern.size());
    const auto field = fields.find(pattern[letter]);
    if (field == fields.end()) {
      ++at;
      continue;
    }
    const bool is_number = !std::string_view("Nux").contains(field->first) &&
                           ParseNumber<unsigned>(field->second);
    const unsigned width =
        ParseNumber<unsigned>(pattern.substr(at + 1, letter - at - 1))
            .value_or(0);
    const std::string text = fmt::format(
        "{:0>{}}", field->second, is_number ? std::min(width, kMaxWidth) : 0);
    pattern.replace(at, letter + 1 - at, text);
    at += text.size();
  }
  return pattern;
}

}  // namespace ssi::slurm
