// ncurses wrapper that draws styled lines and reads keys and mouse clicks. Used
// by monitor.cc.
#ifndef SSI_NODE_MONITOR_TERMINAL_H_
#define SSI_NODE_MONITOR_TERMINAL_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "base/result.h"
#include "node/monitor/model.h"
#include "node/monitor/text.h"

namespace ssi::monitor {

// The terminal on stdin and stdout. The destructor restores its state. Only one
// instance may exist at a time.
//
// Owner: Watch().
class Terminal {
 public:
  // Fails with kUnsupported if there is no terminal or $TERM is unknown.
  static Result<std::unique_ptr<Terminal>> Open();
  ~Terminal();
  Terminal(const Terminal&) = delete;
  Terminal& operator=(const Terminal&) = delete;
  Terminal(Terminal&&) = delete;
  Terminal& operator=(Terminal&&) = delete;

  [[nodiscard]] std::size_t width() const;
  [[nodiscard]] std::size_t height() const;
  // Rereads the window size. Call after SIGWINCH.
  void UpdateSize();
  void Draw(const std::vector<Line>& lines);
  // Forces a full repaint, for when other output has garbled the screen.
  void Redraw();
  // Returns the next pending key, if any.
  std::optional<Key> NextKey();

 private:
  Terminal() = default;
};

}  // namespace ssi::monitor

#endif  // SSI_NODE_MONITOR_TERMINAL_H_
