// Finds the options of ssirun that have no effect on their command line. They
// get a warning and not an error, since earlier releases accept them. Used by
// ssi-job.cc.
#ifndef SSI_BIN_SSIRUN_WARNINGS_H_
#define SSI_BIN_SSIRUN_WARNINGS_H_

#include <map>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace ssi {

// Maps the long name of each such option in the parsed `app` to the words that
// follow "has no effect".
std::map<std::string, std::string> IneffectiveOptions(const CLI::App& app);

// Prints these warnings, and a hint if the result of `command` will surprise.
void WarnOfCommandLine(const CLI::App& app,
                       const std::vector<std::string>& command);

}  // namespace ssi

#endif  // SSI_BIN_SSIRUN_WARNINGS_H_
