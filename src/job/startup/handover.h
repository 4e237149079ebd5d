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

// What a home supervisor has when it goes on as ssi-job (small_supervisor.h).
// Both are of one build, and descriptors keep their numbers.
struct Handover {
  pid_t front = -1;
  int front_socket = -1;
  sigset_t mask{};  // of ssirun's caller
  StandardError standard_error;

  pid_t command = -1;  // -1: CMD is to be started, and nothing follows
  std::uint64_t job = 0;
  int daemon = -1;  // the socket on which it was registered
  std::size_t answer_size = 0;
  std::array<std::byte, 2048> answer{};  // to that, a wire::JobMessage
};

// Executes `program`, a descriptor, with the words `arguments`. Returns only
// where that fails; everything is as before then.
Error HandOver(const Handover& handover, int program, char** arguments);

// In ssi-job: what it was given, if it was executed so. Once, before other
// programs are executed.
std::optional<Handover> TakeHandover();

}  // namespace ssi

#endif  // SSI_JOB_STARTUP_HANDOVER_H_
