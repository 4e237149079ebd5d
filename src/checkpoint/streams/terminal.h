#ifndef SSI_CHECKPOINT_STREAMS_TERMINAL_H_
#define SSI_CHECKPOINT_STREAMS_TERMINAL_H_

#include <sys/types.h>
#include <termios.h>

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

// The terminal of a job's own, and the user's, on which that is shown. While
// the job is in its foreground the user's is raw: keys go to the job's
// terminal, whose settings are the job's, and which makes signals of them.
//
// Owner:      the relay.
// Invariants: the user's terminal has its own settings whenever the relay's
//             process group is not in its foreground, and after GiveBack.
class Terminal {
 public:
  // `user`: a descriptor of the user's. `keys`: whether the job reads
  // them; else its terminal is only written to.
  static Result<Terminal> Make(int user, bool keys);
  Terminal(Terminal&&) = default;
  Terminal& operator=(Terminal&&) = delete;
  Terminal(const Terminal&) = delete;
  Terminal& operator=(const Terminal&) = delete;
  ~Terminal() { GiveBack(); }

  [[nodiscard]] const UniqueFd& master() const { return master_; }
  // The job's side.
  [[nodiscard]] const UniqueFd& slave() const { return slave_; }

  // Makes the user's terminal raw if it is this process group's just now, and
  // gives the job's the same size.
  void Take();
  void GiveBack();
  [[nodiscard]] bool raw() const { return saved_.has_value(); }
  void CopySize() const;
  // Whether `input` has the key that stops a program, and CMD's process group
  // is to have it.
  [[nodiscard]] bool Suspends(std::string_view input);
  // That group is `group`, as this process knows it; 0: none of this terminal.
  // True where Suspends() was asked before, and would have been.
  [[nodiscard]] bool SetGroup(pid_t group);

 private:
  Terminal(UniqueFd user, bool keys, UniqueFd master, UniqueFd slave)
      : user_(std::move(user)),
        keys_(keys),
        master_(std::move(master)),
        slave_(std::move(slave)) {}

  UniqueFd user_;
  bool keys_;
  UniqueFd master_;
  UniqueFd slave_;
  std::optional<termios> saved_;  // the user's, while that is raw
  std::optional<pid_t> group_;    // CMD's
  std::string early_;             // typed before that was known
};

// Whether this process may read from the terminal `fd`: its group is in the
// foreground, or it is not the terminal of its session.
bool InForeground(int fd);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_TERMINAL_H_
