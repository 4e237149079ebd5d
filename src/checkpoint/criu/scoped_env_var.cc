#include "checkpoint/criu/scoped_env_var.h"

#include <stdlib.h>

#include <utility>

namespace ssi::checkpoint {

ScopedEnvVar::ScopedEnvVar(std::string name, const std::string& value)
    : name_(std::move(name)) {
  if (const char* before = ::getenv(name_.c_str())) {
    before_ = before;
  }
  ::setenv(name_.c_str(), value.c_str(), 1);
}

ScopedEnvVar::~ScopedEnvVar() {
  if (before_) {
    ::setenv(name_.c_str(), before_->c_str(), 1);
  } else {
    ::unsetenv(name_.c_str());
  }
}

}  // namespace ssi::checkpoint
