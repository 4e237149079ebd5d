// The numbers by which users name direct tasks, which have no pid at home. They
// lie above the kernel's largest pid, so they go wherever a pid does.
#ifndef SSI_PROTO_TASK_NUMBERS_H_
#define SSI_PROTO_TASK_NUMBERS_H_

#include <cstdint>

namespace ssi::proto {

inline constexpr std::int32_t kFirstTaskNumber = 5'000'000;
// Home's daemon gives each batch this many, from Registered.first_task on.
inline constexpr std::int32_t kTaskNumbersPerBatch = 100'000;

// A pool's worker sets this to the time of its start, in ns since the epoch.
inline constexpr const char* kWorkerStartVariable = "SSI_WORKER_START";

// The process name (comm) of a task host and of its guard.
inline constexpr const char* kTaskHostName = "ssi-tasks";

}  // namespace ssi::proto

#endif  // SSI_PROTO_TASK_NUMBERS_H_
