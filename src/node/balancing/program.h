#ifndef SSI_NODE_BALANCING_PROGRAM_H_
#define SSI_NODE_BALANCING_PROGRAM_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace ssi {

// Another number after each exec of a process; what it has not executed yet
// since it was forked has its parent's. 0: it cannot be read, or an exec is
// under way.
std::uint64_t ExecOf(pid_t pid);

// What a process executes, so that runs of the same are known again: its file,
// for an interpreter with its first argument that is no option. Empty where it
// is gone.
std::string ProgramOf(pid_t pid);
// `arguments`: with that for the program's name.
std::string ProgramOf(const std::string& file,
                      const std::vector<std::string>& arguments);
// The same for people: without its folder.
std::string ShortProgram(const std::string& program);

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_PROGRAM_H_
