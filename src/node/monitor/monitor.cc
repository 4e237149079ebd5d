#include "node/monitor/monitor.h"

#include <poll.h>
#include <signal.h>

#include <cstdio>
#include <memory>

#include "base/loop.h"
#include "node/monitor/feed.h"
#include "node/monitor/screen.h"
#include "node/monitor/terminal.h"

namespace ssi::monitor {

namespace {

// Owner:   Watch().
// Threads: event loop thread only.
class Monitor {
 public:
  Monitor(Loop& loop, const std::vector<std::string>& control_sockets,
          Nanos interval, bool all, Terminal& terminal)
      : loop_(loop),
        interval_(interval),
        terminal_(terminal),
        feed_(loop, control_sockets, model_, [this] { Draw(); }),
        timer_(loop),
        keys_(loop, 0, [this] { OnKeys(); }) {
    model_.all = all;
    Draw();
    Tick();
  }

  void OnSignal(int signal) {
    if (signal == SIGWINCH) {
      terminal_.UpdateSize();
      Draw();
    } else {
      loop_.stop();
    }
  }

 private:
  void Tick() {
    feed_.Poll();
    timer_.Start(interval_, [this] { Tick(); });
  }

  void Draw() {
    terminal_.Draw(Render(model_, terminal_.width(), terminal_.height()));
  }

  void OnKeys() {
    while (auto key = terminal_.NextKey()) {
      const std::size_t height = terminal_.height();
      auto request = key->kind == Key::Kind::kClick
                         ? Click(model_, ItemAt(model_, terminal_.width(),
                                                height, key->line))
                         : Press(model_, *key, PageOf(model_, height));
      if (request) {
        feed_.Request(*request);
      }
    }
    pollfd input{0, POLLIN, 0};
    bool gone =
        ::poll(&input, 1, 0) == 1 && (input.revents & (POLLHUP | POLLERR)) != 0;
    if (model_.quit || gone) {
      loop_.stop();
      return;
    }
    Draw();
  }

  Loop& loop_;
  Nanos interval_;
  Terminal& terminal_;
  Model model_;
  Feed feed_;
  Timer timer_;
  ReadWatch keys_;
};

}  // namespace

int Watch(const std::vector<std::string>& control_sockets, Nanos interval,
          bool all) {
  // Block these before starting ncurses, which leaves blocked signals alone.
  (void)BlockSignals({SIGINT, SIGTERM, SIGHUP, SIGWINCH});
  auto terminal = Terminal::Open();
  if (!terminal) {
    (void)std::fprintf(stderr, "ssimon: %s\n",
                       terminal.error().message.c_str());
    return 1;
  }
  Loop loop;
  Monitor monitor(loop, control_sockets, interval, all, **terminal);
  auto signals =
      SignalSource::Make(loop, {SIGINT, SIGTERM, SIGHUP, SIGWINCH},
                         [&monitor](const signalfd_siginfo& info) {
                           monitor.OnSignal(static_cast<int>(info.ssi_signo));
                         });
  loop.run();
  return 0;
}

Result<Model> FetchOnce(const std::vector<std::string>& control_sockets,
                        Nanos limit, bool all) {
  Loop loop;
  Model model;
  model.all = all;
  std::unique_ptr<Feed> feed;
  feed = std::make_unique<Feed>(loop, control_sockets, model, [&] {
    if (feed->complete()) {
      loop.stop();
    }
  });
  feed->Poll();
  loop.run_for(limit);
  if (!feed->complete()) {
    return Fail(ErrorCode::kGone, "ssid did not answer within {} s",
                std::chrono::round<std::chrono::seconds>(limit).count());
  }
  if (feed->failure()) {
    return std::unexpected(*feed->failure());
  }
  return model;
}

}  // namespace ssi::monitor
