// Passes the state of the small supervisor (small_supervisor.h) across its
// execveat(2) of ssi-job, in a memfd named by $SSI_HANDOVER. The main function
// of ssi-job picks it up.
#ifndef SSI_JOB_STARTUP_HANDOVER_H_
#define SSI_JOB_STARTUP_HANDOVER_H_

#include <signal.h>
#include <sys/types.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/result.h"
#include "job/front/front.h"

namespace ssi {

// Copied as raw bytes: both programs are from the same build, and fds keep
// their numbers.
struct Handover {
  pid_t front = -1;
  int front_socket = -1;
  sigset_t mask{};  // of ssirun's caller
  StandardError standard_error;

  pid_t command = -1;  // -1: not started; the rest is unused
  std::uint64_t job = 0;
  int daemon = -1;  // socket on which the job is registered
  std::size_t answer_size = 0;
  std::array<std::byte, 2048> answer{};  // ssid's wire::JobMessage
};

// Executes the fd `program` with `arguments`. Returns only on failure, with
// nothing changed.
Error HandOver(const Handover& handover, int program, char** arguments);

// Returns the state if HandOver() executed this process. Call once, before
// executing other programs.
std::optional<Handover> TakeHandover();

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_HANDOVER_H_
