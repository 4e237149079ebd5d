// Detects execs and identifies the program that a process runs, from
// /proc/PID/{auxv,exe,cmdline}. Placement and balancing use it to keep their
// statistics per program.
#ifndef SSI_PROCESS_PROCFS_PROGRAM_H_
#define SSI_PROCESS_PROCFS_PROGRAM_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace ssi {

// Returns a value that changes with each exec. A forked child has its parent's
// value until it calls exec. Returns 0 if unreadable or during an exec.
std::uint64_t ExecIdOf(pid_t pid);

// Returns a key that identifies runs of the same program: the executable's path
// plus, for an interpreter, the first non-option argument. Empty if the process
// is gone or in the middle of an exec.
std::string ProgramOf(pid_t pid);
// `arguments` includes argv[0].
std::string ProgramOf(const std::string& file,
                      const std::vector<std::string>& arguments);
// Returns the key without its directory, for display.
std::string ShortProgram(const std::string& program);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_PROGRAM_H_
