// A job's own pseudoterminal (pty(7)), paired with the user's terminal that
// displays it. Used by Streams in the relay and by HostStreams in the job host.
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

// While the job is in the foreground, the user's terminal is in raw mode.
// Keystrokes go to the job's terminal, which applies the job's settings and
// generates signals.
//
// Owner:      Streams or HostStreams.
// Invariants: the user's terminal has its original settings whenever the
//             relay's process group is in the background, and after
//             RestoreSettings.
class Terminal {
 public:
  // `user` is an fd for the user's terminal. If `keys` is false, the job's
  // terminal is used only for output.
  static Result<Terminal> Make(int user, bool keys);
  Terminal(Terminal&&) = default;
  Terminal& operator=(Terminal&&) = delete;
  Terminal(const Terminal&) = delete;
  Terminal& operator=(const Terminal&) = delete;
  ~Terminal() { RestoreSettings(); }

  [[nodiscard]] const UniqueFd& master() const { return master_; }
  // The job's side.
  [[nodiscard]] const UniqueFd& slave() const { return slave_; }

  // Puts the user's terminal into raw mode if this process group is in the
  // foreground, and copies its window size.
  void Take();
  void RestoreSettings();
  [[nodiscard]] bool raw() const { return saved_.has_value(); }
  void CopySize() const;
  // Whether `input` contains the suspend character (VSUSP) while CMD's process
  // group is in the foreground.
  [[nodiscard]] bool Suspends(std::string_view input);
  // Sets CMD's process group, as seen by this process; 0 if it is not on this
  // terminal. Returns true if input passed to Suspends() earlier should suspend
  // it.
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
  std::optional<termios> saved_;  // the user's settings, while raw
  std::optional<pid_t> group_;    // CMD's
  std::string early_;             // input from before SetGroup
};

// Whether this process may read from the terminal `fd`: its group is in the
// foreground, or it is not the controlling terminal.
bool InForeground(int fd);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_STREAMS_TERMINAL_H_
