// The terms on which this node hosts guests. The daemon decides them and sends
// them to GuestSupervisor; the admission check and RemoteJob read them.
#ifndef SSI_REMOTE_POLICY_H_
#define SSI_REMOTE_POLICY_H_

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "migration/limits.h"
#include "remote/sandbox/sandbox_kind.h"

namespace ssi {

struct GuestPolicy {
  std::string node;                // this node's name
  std::uint64_t memory_limit = 0;  // bytes per guest; 0: the free memory
  std::string refuse;              // if set, why all guests are refused
  std::vector<unsigned> cpus;      // CPUs of this node; empty: all
  bool equal_shares = false;       // else guests get 1/10 of the owner's weight
  bool exports_files = false;      // to `ssictl mount`
  SandboxKind sandbox = SandboxKind::kNamespaces;
  std::chrono::nanoseconds grace = migration::kGracePeriod;
};

}  // namespace ssi

#endif  // SSI_REMOTE_POLICY_H_
