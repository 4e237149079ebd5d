// A minimal home supervisor inside the small ssirun executable, for fast
// startup of a plain `ssirun CMD`. It registers the job with ssid, starts CMD
// with clone(2) and waits; it executes ssi-job only when more is needed. Called
// by bin/ssirun.cc.
#ifndef SSI_JOB_STARTUP_SMALL_SUPERVISOR_H_
#define SSI_JOB_STARTUP_SMALL_SUPERVISOR_H_

#include <signal.h>
#include <sys/types.h>

#include "base/unique_fd.h"

namespace ssi {

struct SmallJob {
  char** arguments = nullptr;  // ssirun's argv
  char** command = nullptr;    // CMD, a suffix of `arguments`
  pid_t front = -1;
  pid_t front_parent = -1;
  int daemon = -1;   // connected to this node's ssid
  int program = -1;  // fd of ssi-job, opened at startup
};

// Main function of the small supervisor. On any request, signal or stop before
// CMD exits, and after 0.1 s at the latest, the process executes ssi-job and
// keeps its children and connections (handover.h). ssi-job has the full
// supervisor (RunHomeSupervisor), but takes longer to load than a short CMD
// runs.
//
// Startup time grows with the pages that a program touches, so ssirun itself
// implements only --home and this case. With any other option it executes
// ssi-job, from the same directory, at once.
//
// `front` is the socket to the front end, `mask` the signal mask of ssirun's
// caller. SIGCHLD must be blocked and not ignored.
int RunSmallSupervisor(const SmallJob& job, UniqueFd front,
                       const sigset_t& mask);

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_SMALL_SUPERVISOR_H_
