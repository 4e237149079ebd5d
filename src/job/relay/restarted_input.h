// Positions the stdin of a restarted job (fd 0 of the relay) where the
// checkpoint left off: it seeks in a file, or skips and verifies the consumed
// part of a pipe. Called by Generations; Relay updates the digest.
#ifndef SSI_JOB_RELAY_RESTARTED_INPUT_H_
#define SSI_JOB_RELAY_RESTARTED_INPUT_H_

#include <memory>
#include <string_view>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/restart/file_plan.h"
#include "checkpoint/store/store.h"
#include "checkpoint/streams/settled_streams.h"

namespace ssi {

// Counts and hashes the data read from a pipe.
class InputDigest {
 public:
  InputDigest();
  void Add(std::string_view bytes);
  [[nodiscard]] checkpoint::TakenInput Taken() const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

// A pipe must deliver the same bytes again. Reads the part that the job had
// consumed into `digest`, and fails if it differs. Aborts if the front end
// receives a termination signal.
Status SkipTakenInput(const checkpoint::Manifest& manifest, InputDigest& digest,
                      const UniqueFd& front, const NoticePrinter& say);

// Returns the path of a file that will hold the job's input once `plan` is
// applied, or "" if the checkpoint recorded no such file.
Result<std::string> FindInputFile(const checkpoint::Store& store,
                                  const checkpoint::Manifest& manifest,
                                  const FilePlan& plan);
// Opens that file as stdin, at the job's offset.
Status ResumeInputFile(const checkpoint::Manifest& manifest,
                       const std::string& path);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_RESTARTED_INPUT_H_
