// Runs a shell command in its own namespaces, and checkpoints and restores it
// with CRIU as ssirun does. Used by the tests in integration/checkpoint.
#ifndef SSI_TEST_INTEGRATION_CHECKPOINT_SAVED_JOB_H_
#define SSI_TEST_INTEGRATION_CHECKPOINT_SAVED_JOB_H_

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"
#include "checkpoint/space/criu_launcher.h"
#include "checkpoint/store/store.h"
#include "support/child.h"

namespace ssi::test {

// How long a job runs undisturbed: for a duration, or until it creates a file.
class Moment {
 public:
  // NOLINTNEXTLINE(google-explicit-constructor): a time is one
  Moment(std::chrono::milliseconds time) : time_(time) {}
  // NOLINTNEXTLINE(google-explicit-constructor): a name of a file, too
  Moment(const char* file) : file_(file) {}
  // `directory`: the job's.
  void Await(const std::string& directory) const;

 private:
  std::chrono::milliseconds time_{};
  std::string file_;
};

// The job's directory contains only the files that it writes. The file $SAVED
// appears after the checkpoint, if one is to be taken.
class SavedJob {
 public:
  // `input` comes through a pipe, all of it at once.
  explicit SavedJob(std::string command, std::string input = "");

  // Returns the exit status and output of an uninterrupted run.
  [[nodiscard]] std::string Undisturbed() const;

  // Starts the job, checkpoints it after `moment`, and kills it after `more`.
  // Returns "saved", "ended" if it exited too early, or an error.
  std::string SaveAndKill(const Moment& moment, const Moment& more) const;
  // Starts the job, checkpoints it after `moment`, and lets it finish. The
  // result is like that of Undisturbed() or of SaveAndKill().
  [[nodiscard]] std::string SaveAndGoOn(const Moment& moment) const;
  // Like SaveAndKill(), but starts from the newest checkpoint.
  [[nodiscard]] std::string RestartSaveAndKill(const Moment& moment,
                                               const Moment& more) const;
  // Starts the job and, after its first output, attempts a checkpoint with only
  // `size` ("40m") free. Returns the job's exit status, the attempt's message
  // and the job's output.
  [[nodiscard]] std::string OnFullDisk(const std::string& size) const;
  // Rolls the files back and runs the job from the newest checkpoint to
  // completion. The result is like that of Undisturbed(), or an error.
  [[nodiscard]] std::string Restart() const;

  [[nodiscard]] std::string checkpoints() const {
    return directory_.path() + "/checkpoints";
  }
  [[nodiscard]] std::string Work() const { return directory_.path() + "/work"; }

 private:
  struct Restored {
    checkpoint::Store& store;
    checkpoint::CriuLauncher& place;
    pid_t root;
    std::int64_t started_at;
  };
  [[nodiscard]] std::string GoOn(
      const std::function<Result<std::string>(const Restored&)>& then) const;
  void Clear() const;
  [[nodiscard]] std::string Saved() const {
    return directory_.path() + "/saved";
  }

  TemporaryDirectory directory_;
  std::string command_;
  std::string input_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_CHECKPOINT_SAVED_JOB_H_
