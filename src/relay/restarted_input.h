#ifndef SSI_RELAY_RESTARTED_INPUT_H_
#define SSI_RELAY_RESTARTED_INPUT_H_

#include <memory>
#include <string_view>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/store/store.h"
#include "checkpoint/streams/settled_streams.h"
#include "relay/file_plan.h"

namespace ssi {

// The standard input of a restarted job: descriptor 0 of the relay.

// Counts and hashes what has come from a pipe.
class InputDigest {
 public:
  InputDigest();
  void Add(std::string_view bytes);
  [[nodiscard]] checkpoint::TakenInput Taken() const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

// A pipe has to deliver the same bytes again. Reads those that the job has had
// into `digest`, and refuses if they differ. Gives up if `front` is told to
// end.
Status SkipTakenInput(const checkpoint::Manifest& manifest, InputDigest& digest,
                      const UniqueFd& front, const TellUser& say);

// The path of a file that will have the job's input once `plan` is applied;
// empty where the checkpoint has noted no such file.
Result<std::string> FindInputFile(const checkpoint::Store& store,
                                  const checkpoint::Manifest& manifest,
                                  const FilePlan& plan);
// Makes that file standard input, at the job's position.
Status ResumeInputFile(const checkpoint::Manifest& manifest,
                       const std::string& path);

}  // namespace ssi

#endif  // SSI_RELAY_RESTARTED_INPUT_H_
