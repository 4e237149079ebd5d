// Reads and changes lists of environment variables, and names those that size
// pools of threads and processes. Pure.
#ifndef SSI_BASE_ENVIRONMENT_H_
#define SSI_BASE_ENVIRONMENT_H_

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace ssi {

using Environment = std::vector<std::string>;  // NAME=VALUE

inline constexpr std::array kPoolVariables = {
    "OMP_NUM_THREADS",   "OPENBLAS_NUM_THREADS", "MKL_NUM_THREADS",
    "BLIS_NUM_THREADS",  "NUMEXPR_NUM_THREADS",  "NUMBA_NUM_THREADS",
    "RAYON_NUM_THREADS", "POLARS_MAX_THREADS",   "JULIA_NUM_THREADS",
    "GOMAXPROCS",        "PYTHON_CPU_COUNT",     "LOKY_MAX_CPU_COUNT",
    "MC_CORES"};
// The first five of kPoolVariables default to OMP_NUM_THREADS.
inline constexpr std::size_t kOpenMpVariables = 5;
// The first ten size pools of threads, and the rest pools of processes.
inline constexpr std::size_t kThreadVariables = 10;

inline std::string NameOfVariable(const std::string& variable) {
  return variable.substr(0, variable.find('='));
}
// Returns "" if the variable is not set.
std::string ValueIn(const Environment& environment, std::string_view name);
void SetVariable(Environment& environment, std::string_view name,
                 const std::string& value);

// NAME=VALUE in `changes` sets a variable, and NAME removes it.
void OverrideVariables(Environment& environment, const Environment& changes);

// Removes the job server of an enclosing make, and its -j.
void RemoveJobServer(Environment& environment);

// These two are not pure.
Environment OwnEnvironment();
// Searches the directories of `path` like execvp(3). Returns "" if there is no
// such program.
std::string FindProgram(const std::string& name, const std::string& path);

}  // namespace ssi

#endif  // SSI_BASE_ENVIRONMENT_H_
