// Scoped override of an environment variable. Used by KeptAnswers and
// PreparedDump to pass settings to the CRIU that is started in that scope.
#ifndef SSI_CHECKPOINT_CRIU_OWN_VARIABLE_H_
#define SSI_CHECKPOINT_CRIU_OWN_VARIABLE_H_

#include <optional>
#include <string>

namespace ssi::checkpoint {

// Sets the variable and restores its previous state on destruction.
//
// Owner:   the stack of the function that starts the program.
// Threads: the process must be single-threaded.
class OwnVariable {
 public:
  OwnVariable(std::string name, const std::string& value);
  ~OwnVariable();
  OwnVariable(const OwnVariable&) = delete;
  OwnVariable& operator=(const OwnVariable&) = delete;
  OwnVariable(OwnVariable&&) = delete;
  OwnVariable& operator=(OwnVariable&&) = delete;

 private:
  std::string name_;
  std::optional<std::string> before_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_OWN_VARIABLE_H_
