#include "slurm/options.h"

#include <getopt.h>

#include <algorithm>

#include "base/spawn.h"
#include "slurm/workers/command.h"

namespace ssi::tasks {

namespace {

// `code` is the result of getopt_long, and `word` the last one that it has
// passed.
std::unexpected<Error> OptionError(int code, const std::string& word) {
  if (code == ':') {
    return Fail(ErrorCode::kInvalid, "option {} needs a value", word);
  }
  return Fail(ErrorCode::kInvalid,
              "option {} is not available in a task of ssi; `ssirun "
              "--worker-job` gives Slurm's own command",
              optopt > 0 && optopt < 128
                  ? std::string{'-', static_cast<char>(optopt)}
                  : word);
}

}  // namespace

Result<ParsedOptions> ParseOptions(std::string_view table, Words arguments) {
  std::string letters = table.starts_with('+') ? "+:" : ":";
  Words names =
      workers::SplitAt(std::string(table.substr(letters.size() - 1)), ' ');
  std::vector<option> options;
  for (int code = 256; std::string & name : names) {
    const int value = name.ends_with('=')   ? required_argument
                      : name.ends_with('?') ? optional_argument
                                            : no_argument;
    name.erase(name.find_last_not_of("=?") + 1);
    const bool has_letter = name[1] == ',';
    if (has_letter) {
      letters += name[0] + std::string(static_cast<std::size_t>(value), ':');
    }
    options.push_back(
        {&name[has_letter ? 2 : 0], value, nullptr,
         has_letter ? static_cast<unsigned char>(name[0]) : ++code});
  }
  options.push_back({});
  arguments.insert(arguments.begin(), "");
  std::vector<char*> argv = ArgumentsOf(arguments);
  ParsedOptions parsed;
  optind = 0;  // restarts the scan
  for (int code = 0; (code = ::getopt_long(static_cast<int>(arguments.size()),
                                           argv.data(), letters.c_str(),
                                           options.data(), nullptr)) != -1;) {
    if (code == '?' || code == ':') {
      return OptionError(code, argv.at(static_cast<std::size_t>(optind - 1)));
    }
    parsed.values[std::ranges::find(options, code, &option::val)->name] =
        optarg == nullptr ? "" : optarg;
  }
  parsed.operands.assign(argv.begin() + optind, argv.end() - 1);
  return parsed;
}

}  // namespace ssi::tasks
