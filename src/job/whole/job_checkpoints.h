#ifndef SSI_JOB_WHOLE_JOB_CHECKPOINTS_H_
#define SSI_JOB_WHOLE_JOB_CHECKPOINTS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "checkpoint/checkpoint.h"
#include "checkpoint/files/save_files.h"
#include "checkpoint/space/space_place.h"
#include "checkpoint/store/store.h"
#include "checkpoint/streams/saved_streams.h"
#include "job/whole/halt.h"
#include "migration/bulk_task.h"

namespace ssi {

// Takes the checkpoints of a job: at intervals and when asked. The job stands
// still only while its memory and files are copied.
//
// In the order of events: programs are kept; processes that are away come home,
// and criu is started in the space (ForkInto), with numbers far from the job's;
// all are stopped (Halt); the relay says when what they have written has
// reached the user, and what they have not read yet; memory and files are
// copied into a draft (checkpoint/checkpoint.cc); the job goes on, its
// processes go back, and the draft is packed, synced and renamed.
//
// criu does not see large areas (checkpoint/criu/hidden_areas.h): they are
// written from copies that share their pages with the job
// (checkpoint/memory/fork_snapshot.h). It gives TCP sockets back unconnected;
// connections within the job are ours (checkpoint/sockets/tcp_save.h,
// tcp_join.h). Standard streams that are regular files it is told of as files
// from outside (checkpoint/streams/streams.h).
//
// Owner:      the job, while CMD runs.
// Threads:    the loop's; programs are kept before, and what was copied is
//             packed and written afterwards, in a thread beside it.
// Invariants: one at a time.
// Errors:     leave the job as it was, and the older checkpoints; the user
//             reads what it was, and the next one is tried at its time.
class JobCheckpoints {
 public:
  struct Plan {
    std::string directory;  // locked by the relay
    checkpoint::FilesToSave files;
    std::string criu;            // the program
    HostPid root{};              // CMD
    checkpoint::Manifest about;  // job, node, command, folders, settings
  };
  struct Taken {
    unsigned number = 0;
    Nanos taken_at{};  // CLOCK_REALTIME
    Nanos stood_still{};
  };
  using OnTaken = std::function<void(const Result<Taken>&)>;

  // `made`: hears of each new one.
  static Result<std::unique_ptr<JobCheckpoints>> Begin(
      Loop& loop, const Clock& clock, Plan plan, Halt& halt,
      std::function<void()> made);
  ~JobCheckpoints() = default;
  JobCheckpoints(const JobCheckpoints&) = delete;
  JobCheckpoints& operator=(const JobCheckpoints&) = delete;
  JobCheckpoints(JobCheckpoints&&) = delete;
  JobCheckpoints& operator=(JobCheckpoints&&) = delete;

  // Who asks while one is being taken hears of that one.
  void Take(OnTaken taken);
  // One is being taken.
  [[nodiscard]] bool busy() const { return !asked_.empty(); }

  [[nodiscard]] const std::string& directory() const { return plan_.directory; }
  // The number of the last complete one, also of an earlier life of the job; 0:
  // there is none.
  [[nodiscard]] unsigned Last() const;
  // The last one; its number is 0 where there is none. How long the job stood
  // still is known of those that this process has made.
  [[nodiscard]] const Taken& newest() const { return newest_; }
  // Why there was none at the last attempt; empty: there was.
  [[nodiscard]] const std::string& failure() const { return failure_; }

 private:
  JobCheckpoints(Loop& loop, const Clock& clock, Plan plan,
                 checkpoint::Store store, Halt& halt,
                 std::function<void()> made);

  void WaitForNext();
  void Work(std::function<Status()> work, std::function<void()> then);
  void StopJob();
  Status Prepare();
  void Copy(const Result<checkpoint::StillStreams>& streams);
  void Write();
  void End(const Status& status);
  void TellClients();
  void TellLeftOut(const checkpoint::Manifest& manifest);

  Loop& loop_;
  const Clock& clock_;
  Plan plan_;
  checkpoint::Store store_;
  Halt& halt_;
  std::function<void()> made_;
  checkpoint::SpacePlace place_;
  std::vector<OnTaken> asked_;  // of the one that is being taken
  std::optional<checkpoint::BegunCheckpoint> begun_;
  std::optional<checkpoint::TakenCheckpoint> copied_;
  Taken taken_;
  Taken newest_;
  std::string failure_;
  std::vector<std::string> left_out_;  // of the newest one
  bool told_clients_ = false;
  Timer timer_;
  std::unique_ptr<migration::BulkTask> work_;
};

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_JOB_CHECKPOINTS_H_
