// Admission check for an incoming process: ssi version, CPU features, memory
// (/proc/meminfo), CPU numbers, pid range and locked memory. GuestTarget calls
// it when home asks for a migration.
#ifndef SSI_REMOTE_ADMISSION_H_
#define SSI_REMOTE_ADMISSION_H_

#include <optional>
#include <string>

#include "migration/messages.h"
#include "proto/session.pb.h"
#include "remote/policy.h"

namespace ssi {

// Returns a user-facing reason to refuse the process, or nullopt to accept it.
std::optional<std::string> ReasonToRefuse(const migration::Ask& ask,
                                          const wire::AskDetails& details,
                                          const GuestPolicy& policy);

}  // namespace ssi

#endif  // SSI_REMOTE_ADMISSION_H_
