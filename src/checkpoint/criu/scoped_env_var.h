// Scoped override of an environment variable. Used by KerndatCache and
// PreparedDump to pass settings to the CRIU that is started in that scope.
#ifndef SSI_CHECKPOINT_CRIU_SCOPED_ENV_VAR_H_
#define SSI_CHECKPOINT_CRIU_SCOPED_ENV_VAR_H_

#include <optional>
#include <string>

namespace ssi::checkpoint {

// Sets the variable and restores its previous state on destruction.
//
// Owner:   the stack of the function that starts the program.
// Threads: the process must be single-threaded.
class ScopedEnvVar {
 public:
  ScopedEnvVar(std::string name, const std::string& value);
  ~ScopedEnvVar();
  ScopedEnvVar(const ScopedEnvVar&) = delete;
  ScopedEnvVar& operator=(const ScopedEnvVar&) = delete;
  ScopedEnvVar(ScopedEnvVar&&) = delete;
  ScopedEnvVar& operator=(ScopedEnvVar&&) = delete;

 private:
  std::string name_;
  std::optional<std::string> before_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_SCOPED_ENV_VAR_H_
