#ifndef SSI_JOB_WHOLE_JOB_DEPARTURE_H_
#define SSI_JOB_WHOLE_JOB_DEPARTURE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "base/loop.h"
#include "base/result.h"
#include "checkpoint/checkpoint.h"
#include "checkpoint/space/space_place.h"
#include "checkpoint/store/scratch_directory.h"
#include "checkpoint/store/store.h"
#include "job/whole/halt.h"
#include "migration/bulk_link.h"
#include "migration/progress.h"
#include "proto/dial.h"
#include "proto/whole.pb.h"

namespace ssi {

// Sends all of a job to another node, which makes it again there: stopped, as
// the one here is until the relay has decided which of them lives.
//
// Owner:      the job, in its space.
// Threads:    the loop's, and one beside it for what lasts.
// Invariants: one move at a time. Until the relay has decided, every failure,
//             also that of the other node, lets the job go on here.
// Errors:     in words, to who has asked for it.
class JobDeparture {
 public:
  struct Plan {
    std::string criu;            // the program
    checkpoint::Manifest about;  // job, node, command, folders, settings
    wire::JobTerms terms;
    std::int64_t job_started_at = 0;  // CLOCK_REALTIME, ns
  };
  struct Destination {
    std::string node;
    wire::SessionOpened session;  // of a job host there
    bool is_home = false;         // of the job
    bool is_evacuation = false;   // its node ends: a stopped job moves, too
    // Of the job, with this move, which has come to the point where it stands
    // still.
    std::function<wire::JobHistory()> history;
  };
  struct Moved {
    Nanos whole{};        // since it was asked for
    Nanos stood_still{};  // until it was there
    std::uint64_t bytes = 0;
  };
  using OnEnd = std::function<void(const Result<Moved>&)>;

  // `arrived`: asks the relay to decide.
  JobDeparture(Loop& loop, const Clock& clock, Plan plan, HostPid root,
               Halt& halt, std::function<void(const wire::JobMoved&)> arrived);
  ~JobDeparture() = default;
  JobDeparture(const JobDeparture&) = delete;
  JobDeparture& operator=(const JobDeparture&) = delete;
  JobDeparture(JobDeparture&&) = delete;
  JobDeparture& operator=(JobDeparture&&) = delete;

  // `end` comes once; after a success nothing of this process matters any more.
  void Begin(Destination to, OnEnd end);
  // The relay's decisions.
  void OnStays(const std::string& reason);
  // Returns when the job here has ended; OnLeft() follows.
  void Yield() const;
  void OnLeft();
  [[nodiscard]] bool busy() const { return state_ != State::kFree; }

 private:
  enum class State {
    kFree,
    kAsking,    // the job runs; the other node may refuse it
    kCopying,   // the job stands still, or comes together for that
    kDeciding,  // there are two, both stopped
    kLeft,
  };
  // What the thread beside the loop works on.
  struct Image;

  void Connect();
  void Ask();
  // Gives up when nothing has passed for `limit`; `otherwise`: what the other
  // node does not do then.
  void AwaitProgress(Nanos limit, const char* otherwise);
  void LookAtProgress(Nanos limit, const char* otherwise);
  // Most of the memory, while the job runs.
  void PreCopyMemory();
  void StopJob();
  Status Prepare();
  void Copy(const Result<checkpoint::StillStreams>& streams);
  // A process holds one that it does not let go of while the others stand
  // still: they go on until it has.
  bool WaitsForLock();
  void AwaitFree(Nanos tried);
  void Send();
  // Beside the loop; an error ends the attempt.
  void Work(std::function<Status(proto::BulkStream&)> work,
            std::function<void()> then);
  void GiveUp(const Error& error);

  Loop& loop_;
  const Clock& clock_;
  Plan plan_;
  HostPid root_;
  Halt& halt_;
  std::function<void(const wire::JobMoved&)> arrived_;
  checkpoint::SpacePlace place_;
  State state_ = State::kFree;
  Destination to_;
  OnEnd end_;
  Nanos began_{};
  Nanos still_since_{};
  // A lock is in the way since then, or was; nothing: none has been.
  std::optional<Nanos> lock_since_;
  std::string lock_;
  std::shared_ptr<Image> image_;
  std::unique_ptr<proto::Dial> dial_;
  std::unique_ptr<migration::BulkLink> link_;
  std::optional<migration::Progress> progress_;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_JOB_DEPARTURE_H_
