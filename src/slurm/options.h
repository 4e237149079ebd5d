// Parses the options of Slurm's commands with getopt_long(3), as they do.
// Whatever reads such options is built on this. No I/O.
#ifndef SSI_SLURM_OPTIONS_H_
#define SSI_SLURM_OPTIONS_H_

#include <array>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::slurm {

using Words = std::vector<std::string>;

// These exclude each other.
inline constexpr std::array kMemoryOptions = {"mem", "mem-per-cpu",
                                              "mem-per-gpu"};

struct Options {
  struct Given {
    std::string value;
    std::string source;  // "line 3", a variable, or "" for the command line
    bool needs_value = false;
  };

  [[nodiscard]] bool Has(const std::string& name) const {
    return by_name.contains(name);
  }
  [[nodiscard]] std::string Value(const std::string& name,
                                  const std::string& fallback = "") const {
    return Has(name) ? by_name.at(name).value : fallback;
  }
  // "--name=value"
  [[nodiscard]] std::string Word(const std::string& name) const;
  // Returns an error that names the option and its source.
  [[nodiscard]] std::unexpected<Error> Reject(const std::string& name,
                                              const std::string& why) const;
  void Set(std::string name, Given given);
  void Override(const Options& stronger);

  std::map<std::string, Given> by_name;  // long names; the last one counts
  Words operands;
};

struct BadOption {
  enum class Fault : std::uint8_t {
    kUnknown,
    kMisused,  // an ambiguous abbreviation, or a value where none belongs
    kLacksValue,
  };

  Fault fault;
  std::string word;
  std::string source;
};

// `table` has an entry such as "n,ntasks=" for each option, separated by
// blanks. "=" marks a required value, and "?" an optional one. After a leading
// "+", options end at the first operand. Parsing goes on unless `on_bad` fails.
// `sources` is empty, or has the source of each word.
Result<Options> ParseOptions(
    std::string_view table, Words words, Words sources,
    const std::function<Status(const BadOption&, Options&)>& on_bad);

// Returns "SOURCE: TEXT", or the text alone.
std::string AtSource(const std::string& source, const std::string& text);

// Replaces the fields %[WIDTH]LETTER of a "filename pattern" in sbatch(1).
std::string ExpandPattern(std::string pattern,
                          const std::map<char, std::string>& fields);

}  // namespace ssi::slurm

#endif  // SSI_SLURM_OPTIONS_H_
