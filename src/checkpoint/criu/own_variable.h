#ifndef SSI_CHECKPOINT_CRIU_OWN_VARIABLE_H_
#define SSI_CHECKPOINT_CRIU_OWN_VARIABLE_H_

#include <optional>
#include <string>

namespace ssi::checkpoint {

// A variable of this process's environment that has another value for as long
// as the object exists: for a program that is started meanwhile.
//
// Owner:   on the stack of who starts it.
// Threads: one, with no others beside it.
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
