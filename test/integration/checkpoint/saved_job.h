#ifndef SSI_TEST_INTEGRATION_CHECKPOINT_SAVED_JOB_H_
#define SSI_TEST_INTEGRATION_CHECKPOINT_SAVED_JOB_H_

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"
#include "checkpoint/space/job_place.h"
#include "checkpoint/store/store.h"
#include "support/child.h"

namespace ssi::test {

// How long a job is left alone: for some time, or until it has made a file.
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

// A shell command as a job in namespaces of its own, saved and made again as
// ssirun does it. Its folder has nothing in it but what it writes. The file
// $SAVED is there once it was saved, if it is to be.
class SavedJob {
 public:
  // `input` comes through a pipe, all of it at once.
  explicit SavedJob(std::string command, std::string input = "");

  // How it ends, and what it writes, when nobody disturbs it.
  [[nodiscard]] std::string Undisturbed() const;

  // Starts it; saves it after `moment`; lets it go on for `more`; kills all of
  // it. "saved", "ended" before it could be saved, or an error.
  std::string SaveAndKill(const Moment& moment, const Moment& more) const;
  // Starts it, saves it after `moment`, and lets it go on to its end. As
  // Undisturbed(), or as SaveAndKill().
  [[nodiscard]] std::string SaveAndGoOn(const Moment& moment) const;
  // As SaveAndKill() with the job that goes on from the newest checkpoint.
  [[nodiscard]] std::string RestartSaveAndKill(const Moment& moment,
                                               const Moment& more) const;
  // Starts it and, once it has written something, tries to save it where only
  // `size` ("40m") is free; lets it go on to its end: that, what the attempt
  // has said, and its output.
  [[nodiscard]] std::string OnFullDisk(const std::string& size) const;
  // Puts its files back and lets it go on from the newest checkpoint to its
  // end. As Undisturbed(), or an error.
  [[nodiscard]] std::string Restart() const;

  [[nodiscard]] std::string checkpoints() const {
    return directory_.path() + "/checkpoints";
  }
  [[nodiscard]] std::string Work() const { return directory_.path() + "/work"; }

 private:
  struct Restored {
    checkpoint::Store& store;
    checkpoint::JobPlace& place;
    pid_t root;
    std::int64_t started_at;
  };
  [[nodiscard]] std::string GoOn(
      const std::function<Result<std::string>(const Restored&)>& then) const;
  void Clear() const;
  [[nodiscard]] std::string Saved() const { return directory_.path() + "/saved"; }

  TemporaryDirectory directory_;
  std::string command_;
  std::string input_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_CHECKPOINT_SAVED_JOB_H_
