// Manages a job's checkpoint directory: creates, lists, verifies and prunes
// checkpoints. Used by the home supervisor to save a job and by the relay to
// restart it.
#ifndef SSI_CHECKPOINT_STORE_STORE_H_
#define SSI_CHECKPOINT_STORE_STORE_H_

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "checkpoint/files/kept_programs.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/store/draft.h"

namespace ssi::checkpoint {

// The layout of the directory that the user has chosen:
//
//   12/          a complete checkpoint; the highest number is the newest
//   .13.ssi-47/  a checkpoint that process 47 is writing
//   kept/        the executables, libraries and inputs of all checkpoints
//   ssi-kept     links to a replacement for kept/ that several tasks share
//   ssi-stopped  names the checkpoint after which a task has not run
//   ssi-zero     a task's state before it ran (checkpoint_zero.h)
//   ssi-obstacle why a task can no longer be saved (obstacle_note.h)
//   ssi-changes  whether a task could start again (undo/log/change_note.h)
//   ssi-undo/    what the job has changed since (undo/log/segments.h)
//   lock         names the process that runs the job (job_lock.h)
//   .ssi-owner/  the lease of that process, on a file server
//   ended        exists once the job has exited with status 0
//   rolled-back  links to user files displaced by a restart (rollback_backup.h)
//
// Owner:      the code that takes or restores checkpoints.
// Threads:    one.
// Invariants: a numbered directory is complete, unless damaged externally.
//             Writing a checkpoint, successfully or not, never changes another.
//             Entries that ssi did not create are left alone (layout.h).
// Errors:     user-readable, naming the directory.
class Store {
 public:
  // Creates the directory if needed.
  static Result<Store> OpenToWrite(const std::string& directory);
  // Fails with kInvalid if there is no checkpoint.
  static Result<Store> OpenToRead(const std::string& directory);
  // Creates both directories. From then on the store keeps its programs in
  // `programs`, an absolute path, along with those of other stores.
  static Status SharePrograms(const std::string& directory,
                              const std::string& programs);

  [[nodiscard]] const std::string& directory() const { return directory_; }
  // Returns the numbers of the complete checkpoints, newest last.
  [[nodiscard]] Result<std::vector<unsigned>> Numbers() const;
  [[nodiscard]] std::string PathOf(unsigned number) const;

  // The next checkpoint shares pages with the one in `checkpoint`, which the
  // job has just written or been restored from. Any other may be damaged.
  void BuildOn(std::string checkpoint) { previous_ = std::move(checkpoint); }
  // Starts the next checkpoint and removes the leftovers of killed writers. The
  // lock must be held.
  [[nodiscard]] Result<Draft> Begin() const;
  // Reads and validates the manifest, but not the files.
  [[nodiscard]] Result<Manifest> Read(unsigned number) const;
  // Verifies the checksums of all files of the checkpoint.
  [[nodiscard]] Status CheckFiles(unsigned number,
                                  const Manifest& manifest) const;
  // Removes all but the newest `keep`, and the programs that only they needed.
  // Checkpoint zero counts as the oldest.
  Status Prune(unsigned keep);

  // A job that was killed while still frozen for a checkpoint has nothing to
  // roll back. MarkRunning() must succeed before it resumes.
  [[nodiscard]] Status MarkStopped(unsigned number) const;
  [[nodiscard]] bool IsStoppedAt(unsigned number) const;
  [[nodiscard]] Status MarkRunning() const;

  [[nodiscard]] KeptPrograms& programs() { return programs_; }
  [[nodiscard]] const KeptPrograms& programs() const { return programs_; }

 private:
  explicit Store(std::string directory);
  Status RemoveUnusedPrograms();

  std::string directory_;
  std::string previous_;
  KeptPrograms programs_;
};

// Verifies the checksums of all files of the checkpoint in this directory.
Status CheckCheckpoint(const std::string& checkpoint, const Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_STORE_H_
