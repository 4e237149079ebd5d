#include "job/relay/run_relay.h"

#include <sys/prctl.h>

#include "base/exit_status.h"
#include "job/relay/generations.h"

namespace ssi {

int RunRelay(JobOptions options, UniqueFd front, const sigset_t& mask) {
  ::prctl(PR_SET_NAME, "ssi-relay");
  if (auto ran = Generations::Run(std::move(options), front, mask); !ran) {
    PrintViaFront(front, fmt::format("ssirun: {}\n", ran.error().message));
    SendToFront(front, FrontMessage::Kind::kFailed, kOwnFailure);
    return kOwnFailure;
  }
  return 0;
}

}  // namespace ssi
