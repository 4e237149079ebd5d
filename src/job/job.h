// State shared by all parts of a home supervisor: the job's identity and
// options, and its connections to the front end and the daemon. Read by
// JobMembers, JobRequests and NamespacedJob.
#ifndef SSI_JOB_JOB_H_
#define SSI_JOB_JOB_H_

#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "deputy/home_process.h"
#include "job/front/front_link.h"
#include "job/job_link.h"
#include "job/job_options.h"

namespace ssi {

// Owner:   HomeSupervisor, the only writer.
// Threads: event loop thread only.
struct Job {
  // Set in the id of a request from the job's home node (kRequest), to
  // distinguish it from the local daemon's ids, which count from 1.
  static constexpr std::uint64_t kFromHome = std::uint64_t{1} << 63;

  Job(Loop& its_loop, JobOptions its_options);
  [[nodiscard]] const std::string& node() const { return context->node; }
  void Respond(const wire::Request& request, wire::Response response) const;

  Loop& loop;
  const JobOptions options;
  mutable NodePids pids;  // caches its lookups
  SystemClock clock;
  std::string id;
  Nanos started = clock.Monotonic();
  Nanos started_real = clock.Real();
  std::unique_ptr<FrontLink> front;
  std::unique_ptr<JobLink> link;         // null: not registered
  std::unique_ptr<HomeContext> context;  // set before CMD starts
  pid_t main = -1;                       // CMD
  std::optional<int> main_status;        // CMD's wait status
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_H_
