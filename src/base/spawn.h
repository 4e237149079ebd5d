// Starts child processes with posix_spawnp(3), and builds argv arrays for
// callers that execute a program themselves. Used by the daemon, job startup
// and the command-line tools.
#ifndef SSI_BASE_SPAWN_H_
#define SSI_BASE_SPAWN_H_

#include <sys/types.h>
#include <unistd.h>

#include <array>
#include <string>
#include <vector>

#include "base/result.h"

namespace ssi {

// Returns a null-terminated argv for execve(2). `words` must outlive it.
std::vector<char*> ArgumentsOf(const std::vector<std::string>& words);

struct SpawnOptions {
  std::array<int, 3> streams{};  // the child's stdin, stdout and stderr
  std::string program{};         // empty: search PATH for argv[0]
  // Starts a new session (setsid(2)), which detaches the child from this
  // terminal and its signals.
  bool own_session = false;
  char* const* environment = environ;
};

// Starts a child with an empty signal mask and the default action for SIGPIPE,
// regardless of this process's settings.
Result<pid_t> Spawn(const std::vector<std::string>& words,
                    const SpawnOptions& options);

}  // namespace ssi

#endif  // SSI_BASE_SPAWN_H_
