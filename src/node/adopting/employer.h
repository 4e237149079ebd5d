#ifndef SSI_NODE_ADOPTING_EMPLOYER_H_
#define SSI_NODE_ADOPTING_EMPLOYER_H_

#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace ssi {

// Who a process works for.
struct Employer {
  enum class Kind : std::uint8_t { kOwner, kSsi, kJob } kind = Kind::kOwner;
  pid_t head = 0;  // of the job: its home supervisor, or one of `heads`
};

// By its ancestors. `heads`: adopted ones, which have no supervisor above them.
// The kernel's own threads count as ssi's, because they work for whoever it is.
Employer EmployerOf(pid_t pid, const std::vector<pid_t>& heads = {});

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_EMPLOYER_H_
