// A scoped environment variable. Tests use it to configure the daemons and jobs
// that they start.
#ifndef SSI_TEST_SUPPORT_ENVIRONMENT_H_
#define SSI_TEST_SUPPORT_ENVIRONMENT_H_

#include <stdlib.h>

#include <string>

namespace ssi::test {

// The destructor unsets the variable. It does not restore an earlier value.
class Environment {
 public:
  Environment(const char* name, const std::string& value) : name_(name) {
    ::setenv(name, value.c_str(), 1);
  }
  ~Environment() { ::unsetenv(name_); }
  Environment(const Environment&) = delete;
  Environment& operator=(const Environment&) = delete;
  Environment(Environment&&) = delete;
  Environment& operator=(Environment&&) = delete;

 private:
  const char* name_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_ENVIRONMENT_H_
