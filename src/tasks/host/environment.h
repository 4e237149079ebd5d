// Builds the environment of direct tasks: the caller's, except for what
// describes the node or its allocation. Pure.
#ifndef SSI_TASKS_HOST_ENVIRONMENT_H_
#define SSI_TASKS_HOST_ENVIRONMENT_H_

#include <string>
#include <string_view>
#include <vector>

namespace ssi::tasks {

using Environment = std::vector<std::string>;  // NAME=VALUE

// `cpus` is the user's --cpus, or 0. Thread pools get that size, unless the
// caller has chosen a smaller one; without it, 1 unless the caller has chosen.
Environment TaskEnvironment(const Environment& caller, const Environment& node,
                            unsigned cpus);

// Returns "" if the variable is not set.
std::string ValueIn(const Environment& environment, std::string_view name);
void SetVariable(Environment& environment, std::string_view name,
                 const std::string& value);

// Not pure.
Environment OwnEnvironment();

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOST_ENVIRONMENT_H_
