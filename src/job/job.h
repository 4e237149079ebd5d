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

// Which job it is and whom it talks to: what all parts of a home supervisor
// read.
//
// Owner:   the home supervisor, which alone changes it.
// Threads: the loop's.
struct Job {
  // In the id of a request that has come from the job's home (kRequest): ids of
  // this node's daemon are counted from 1.
  static constexpr std::uint64_t kFromHome = std::uint64_t{1} << 63;

  Job(Loop& its_loop, JobOptions its_options);
  [[nodiscard]] const std::string& node() const { return places->node; }
  void Respond(const wire::Request& request, wire::Response response) const;

  Loop& loop;
  const JobOptions options;
  mutable NodePids pids;  // remembers what it has looked up
  SystemClock clock;
  std::string id;
  Nanos started = clock.Monotonic();
  Nanos started_real = clock.Real();
  std::unique_ptr<FrontLink> front;
  std::unique_ptr<JobLink> link;       // null: no daemon knows of it
  std::unique_ptr<HomePlaces> places;  // from before CMD starts
  pid_t main = -1;                     // CMD
  std::optional<int> main_status;      // once that has ended
};

}  // namespace ssi

#endif  // SSI_JOB_JOB_H_
