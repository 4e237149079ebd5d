// Runs one task on many hosts in parallel over ssh, with retries and password
// prompts. Used by cluster_up.cc and cluster_down.cc.
#ifndef SSI_NODE_UP_FAN_OUT_H_
#define SSI_NODE_UP_FAN_OUT_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/loop.h"
#include "node/up/ask_pass.h"
#include "node/up/host_list.h"
#include "node/up/host_session.h"

namespace ssi::up {

// Hosts whose ssh needs to prompt the user are handled last, one at a time.
//
// Owner:   the command that runs the task.
// Threads: event loop thread only.
class FanOut {
 public:
  struct Hooks {
    std::function<void(const Host&, const Outcome&)> on_done;
    std::function<void()> on_ask;  // a prompt needs the terminal
    std::function<void()> on_end;  // all done; may destroy the FanOut
  };

  // `passwords` is null if the user cannot be prompted. Otherwise it must
  // outlive this object.
  FanOut(Loop& loop, const std::vector<Host>& hosts, HostTask task,
         Passwords* passwords, Hooks hooks);

  // Returns text such as "3 of 8 done; b: logging in, c: starting", or an empty
  // string while a prompt is using the terminal.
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
  std::unique_ptr<AskPass> ask_pass_;  // if null, each ssh prompts by itself
  std::deque<Stop> targets_;
  std::deque<Stop*> waiting_;  // not tried yet
  std::deque<Stop*> asking_;   // waiting to prompt the user
  bool is_asking_ = false;     // the interactive phase has begun
  std::size_t active_ = 0;
  std::size_t done_ = 0;
  Later later_;
};

}  // namespace ssi::up

#endif  // SSI_NODE_UP_FAN_OUT_H_
