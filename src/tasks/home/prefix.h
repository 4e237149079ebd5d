// What `ssirun --direct CMD` cannot send to another node. Pure.
#ifndef SSI_TASKS_HOME_PREFIX_H_
#define SSI_TASKS_HOME_PREFIX_H_

#include <string>
#include <vector>

namespace ssi::tasks {

// Returns an argument that names an fd above 2, as <(...) does, or "".
std::string DescriptorArgument(const std::vector<std::string>& command);

// Whether the command runs make. As a recipe it must stay with its job server.
bool RunsMake(const std::vector<std::string>& command);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_HOME_PREFIX_H_
