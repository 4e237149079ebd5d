// The programs that are links to ssictl, which knows them by its name.
#ifndef SSI_BIN_LINKS_H_
#define SSI_BIN_LINKS_H_

#include <string>
#include <vector>

namespace ssi {

// Each returns the exit status.
int RunSsibatch(const std::vector<std::string>& arguments);
int RunSbatch(const std::vector<std::string>& arguments);
int RunSsimon(int argc, char** argv);
int RunCompat(int argc, char** argv);  // ssi-compat and the MOSIX commands

}  // namespace ssi

#endif  // SSI_BIN_LINKS_H_
