#ifndef SSI_RELAY_RESTARTED_JOB_H_
#define SSI_RELAY_RESTARTED_JOB_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/other_writers.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/space/graft.h"
#include "checkpoint/space/space_clocks.h"
#include "checkpoint/store/running_copy.h"
#include "checkpoint/store/store.h"
#include "checkpoint/streams/streams.h"
#include "job/whole/checkpoint_options.h"
#include "relay/job_directory.h"
#include "relay/restarted_streams.h"

namespace ssi {

// This machine, as the lock of a running copy names it.
std::string NodeName();

// Of a job, one copy runs at a time. The first one needs a folder without
// checkpoints, or with those of a job that has ended well, which go then; the
// next ones need one with.
Result<checkpoint::RunningCopy> BeginFirstCopy(const std::string& directory);
Result<checkpoint::RunningCopy> BeginNextCopy(const std::string& directory);
// The job has ended with status 0.
void NoteEnd(const std::string& directory);

// The newest checkpoint of a job that is to go on: judged and prepared outside
// its space, restored inside.
//
// Owner:   the relay's main, which holds the job's RunningCopy.
// Threads: one.
// Errors:  in words, before any file of the user's has been changed but by
//          kRollBack.
class RestartedJob {
 public:
  // Refuses where it cannot go on here.
  static Result<RestartedJob> Choose(const std::string& directory);
  // Before SettleFiles(), which fills it.
  [[nodiscard]] Result<JobDirectory> MakeTemporaryDirectory() const;
  // For a job that has moved as a whole, and brings its temporary files along.
  [[nodiscard]] Status SettleFiles() const;
  // From now on manifest() has the real paths (scratch.h).
  void UseScratch(const checkpoint::Graft& scratch);
  [[nodiscard]] const checkpoint::Store& store() const { return store_; }

  [[nodiscard]] std::vector<std::string> Command() const;
  [[nodiscard]] checkpoint::ClockTimes Clocks() const;
  [[nodiscard]] std::int64_t started_at() const {
    return manifest_.job_started_at();
  }
  [[nodiscard]] unsigned number() const { return number_; }
  [[nodiscard]] const checkpoint::Manifest& manifest() const {
    return manifest_;
  }
  [[nodiscard]] const checkpoint::Settings& settings() const {
    return manifest_.settings();
  }
  // This process has the job's then.
  [[nodiscard]] Status EnterWorkingDirectory() const;
  // What the job had not read comes first: not for a file in which it goes on.
  Status GiveInput(checkpoint::Streams& streams) const;
  // In the home supervisor, whose standard streams are the job's. Its first
  // process, which is a child of this one, stopped as all others. `criu`: the
  // program.
  Result<pid_t> Restore(const std::string& criu);

 private:
  RestartedJob(checkpoint::Store store, unsigned number,
               checkpoint::Manifest manifest)
      : store_(std::move(store)),
        number_(number),
        manifest_(std::move(manifest)) {}
  // By which criu gives the job `now` in the place of what it had.
  [[nodiscard]] Result<std::string> KeyFor(const checkpoint::Stream& stream,
                                           int now) const;

  checkpoint::Store store_;
  unsigned number_;
  checkpoint::Manifest manifest_;
  // With the paths that the job sees, where they are not the real ones.
  std::optional<checkpoint::Manifest> inside_;
};

}  // namespace ssi

#endif  // SSI_RELAY_RESTARTED_JOB_H_
