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

// The checkpoints of one job, in the folder that the user has named:
//
//   12/          a complete checkpoint; the highest number is the newest
//   .13.4711/    one that is being written, by the process 4711
//   kept/        the programs, libraries and inputs of all of them
//   lock         who runs the job (running_copy.h)
//   ended        is there once the job has ended with status 0
//   rolled-back  a link to files of the user's that were set aside
//   (set_aside.h)
//
// Owner:      whoever takes or restarts checkpoints.
// Threads:    one.
// Invariants: a folder with a number as its name is complete, or damaged by
//             somebody else. Nothing that is written or fails changes another
//             checkpoint.
// Errors:     in words that name the folder.
class Store {
 public:
  // Makes the folder where it is missing.
  static Result<Store> OpenToWrite(const std::string& directory);
  // kInvalid where no checkpoint is there.
  static Result<Store> OpenToRead(const std::string& directory);

  [[nodiscard]] const std::string& directory() const { return directory_; }
  // The complete ones, the newest last.
  [[nodiscard]] Result<std::vector<unsigned>> Numbers() const;
  [[nodiscard]] std::string PathOf(unsigned number) const;

  // Begins the one after the newest, and removes what writers that were killed
  // have left: only for who holds the lock.
  [[nodiscard]] Result<Draft> Begin() const;
  // Reads and judges the manifest, not the files.
  [[nodiscard]] Result<Manifest> Read(unsigned number) const;
  // Whether all files of it are there as they were written.
  [[nodiscard]] Status CheckFiles(unsigned number,
                                  const Manifest& manifest) const;
  // Removes all but the newest `keep`, and the programs that only they needed.
  Status Prune(unsigned keep);

  [[nodiscard]] KeptPrograms& programs() { return programs_; }
  [[nodiscard]] const KeptPrograms& programs() const { return programs_; }

 private:
  explicit Store(std::string directory);
  Status RemoveUnusedPrograms();

  std::string directory_;
  KeptPrograms programs_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STORE_STORE_H_
