#ifndef SSI_UP_FAN_OUT_H_
#define SSI_UP_FAN_OUT_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "up/ask_pass.h"
#include "up/host_list.h"
#include "up/host_session.h"

namespace ssi::up {

// The same errand on many hosts, all at once. Those whose ssh wants to ask its
// user something have their turn after all others, one by one.
//
// Owner:   who has the errand.
// Threads: the loop's.
class FanOut {
 public:
  struct Hooks {
    std::function<void(const Host&, const Outcome&)> on_done;
    std::function<void()> on_ask;  // the terminal is wanted for a question
    std::function<void()> on_end;  // of all; may destroy the tour
  };

  // `passwords`: null unless there is a terminal and somebody at it; it
  // outlives the tour.
  FanOut(Loop& loop, const std::vector<Host>& hosts, HostTask task,
       Passwords* passwords, Hooks hooks);

  // "3 of 8 done; b: logging in, c: starting". Empty while ssh asks: the
  // terminal is its own then.
  [[nodiscard]] std::string Progress() const;

 private:
  struct Stop {
    Host host;
    int tries = 0;
    bool asks = false;
    std::unique_ptr<HostSession> visit{};
    Timer pause;

    Stop(Loop& loop, Host its_host) : host(std::move(its_host)), pause(loop) {}
  };

  void Begin();
  void BeginAsking();
  void Go(Stop& stop);
  void OnDone(Stop& stop, const Outcome& outcome);

  Loop& loop_;
  HostTask task_;
  Passwords* passwords_;
  bool is_ssh_recent_;
  Hooks hooks_;
  std::unique_ptr<AskPass> ask_pass_;  // null: each ssh asks by itself
  std::deque<Stop> stops_;
  std::deque<Stop*> waiting_;  // for their first try
  std::deque<Stop*> asking_;   // for their user
  bool is_asking_ = false;     // their turn has come
  std::size_t under_way_ = 0;
  std::size_t done_ = 0;
  Later later_;
};

}  // namespace ssi::up

#endif  // SSI_UP_FAN_OUT_H_
