// Connects several ranks to the standard streams of their srun. Each gets all
// of the input, and their output is merged line by line.
#ifndef SSI_TASKS_COMMANDS_RANK_STREAMS_H_
#define SSI_TASKS_COMMANDS_RANK_STREAMS_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::tasks {

class RankStreams {
 public:
  // These return the rank's end of a pipe. `label` precedes each line.
  Result<UniqueFd> AddInput();
  Result<UniqueFd> AddOutput(UniqueFd target, std::string label);

  // Waits until it has moved some data, or `wake_up` is readable.
  void Transfer(int wake_up);
  // Passes on what the ranks have left in their pipes. Fails if output was
  // lost.
  Status Finish();

 private:
  struct Input {
    UniqueFd pipe;
    std::string unsent{};
  };
  struct Output {
    UniqueFd pipe;
    UniqueFd target;
    std::string label;
    std::string line{};  // incomplete
  };

  void ReadInput();
  static void WriteInput(Input& input);
  bool ReadOutput(Output& output);
  void WriteLines(Output& output, bool is_last);

  std::vector<Input> inputs_;
  std::vector<Output> outputs_;
  Status written_;
  bool has_input_ended_ = false;
};

}  // namespace ssi::tasks

#endif  // SSI_TASKS_COMMANDS_RANK_STREAMS_H_
