// Guesses whether a line uses other groups or ACLs. It can do so only while it
// is traced (supervisor/tracer/real_ids.h), so it needs checkpoint zero even in
// a batch of short lines.
#ifndef SSI_TASKS_JOB_ID_NEEDS_H_
#define SSI_TASKS_JOB_ID_NEEDS_H_

#include <sys/types.h>

#include <map>
#include <string>
#include <vector>

#include "tasks/job/job_script.h"

namespace ssi::tasks {

class IdNeeds {
 public:
  IdNeeds();

  bool NeedsRealIds(const JobScript& script, const Environment& environment);

 private:
  [[nodiscard]] bool HasOtherIds(const std::string& path) const;

  std::vector<gid_t> other_groups_;
  std::map<std::string, bool> known_;  // by path
};

// Returns the cause if a task's error output shows that it could not use such
// an id, or else "". Pure.
std::string ExplainUnmappedIds(const std::string& output);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_JOB_ID_NEEDS_H_
