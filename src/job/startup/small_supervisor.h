#ifndef SSI_JOB_STARTUP_SMALL_SUPERVISOR_H_
#define SSI_JOB_STARTUP_SMALL_SUPERVISOR_H_

#include <signal.h>
#include <sys/types.h>

#include "base/unique_fd.h"

namespace ssi {

struct SmallJob {
  char** arguments = nullptr;  // of ssirun
  char** command = nullptr;    // CMD, the end of them
  pid_t front = -1;
  pid_t front_parent = -1;
  int daemon = -1;   // connected to this node's ssid
  int program = -1;  // ssi-job, as it was when ssirun began
};

// main of the home supervisor of a plain `ssirun CMD`. It has the job's ssid
// know of it, starts CMD and waits. At whatever comes before CMD's end, a
// request, a signal or a stop, and at the latest when CMD has run for a while,
// this process goes on as ssi-job, which has all that a home supervisor can do
// (RunHomeSupervisor) and costs more than a short CMD takes.
//
// A start costs what a program touches, so the small ssirun does only --home
// and this by itself; with any other option it executes ssi-job, which is
// beside it. Here that is after a tenth of a second at the latest, with the
// children and connections that there are (handover.h).
//
// `front`: the socket to the front; `mask`: the signal mask of ssirun's caller.
// SIGCHLD is blocked, and not ignored.
int RunSmallSupervisor(const SmallJob& job, UniqueFd front,
                       const sigset_t& mask);

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_SMALL_SUPERVISOR_H_
