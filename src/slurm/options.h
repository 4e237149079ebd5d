// Parses the command lines of Slurm's commands with getopt_long(3), as they do.
#ifndef SSI_SLURM_OPTIONS_H_
#define SSI_SLURM_OPTIONS_H_

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::tasks {

using Words = std::vector<std::string>;

struct ParsedOptions {
  [[nodiscard]] bool Has(const std::string& name) const {
    return values.contains(name);
  }
  [[nodiscard]] std::string Get(const std::string& name,
                                const std::string& fallback = "") const {
    return Has(name) ? values.at(name) : fallback;
  }

  std::map<std::string, std::string>
      values;  // by long name; the last one counts
  Words operands;
};

// `table` has an entry such as "n,ntasks=" for each option, separated by
// blanks. "=" marks a required value, and "?" an optional one. After a leading
// "+", options end at the first operand.
Result<ParsedOptions> ParseOptions(std::string_view table, Words arguments);

}  // namespace ssi::tasks

#endif  // SSI_SLURM_OPTIONS_H_
