#include "base/fault.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <string>

#include "base/check.h"

namespace ssi::fault {

namespace {

constexpr std::array kPoints = std::to_array<std::string_view>({
    // In the guest supervisor, in the order of a migration there and back.
    "guest.asked",       // ASK received
    "guest.accepting",   // before sending ACCEPT
    "guest.image",       // image received, nothing built yet
    "guest.contents",    // process built; its memory is being filled
    "guest.rebuilt",     // rebuild complete, before sending READY
    "guest.starting",    // GO received
    "guest.started",     // process running, before sending RUNNING
    "guest.call",        // the first syscall is being forwarded
    "guest.onward",      // about to connect to the next node
    "guest.freezing",    // FREEZE received
    "guest.sending",     // frozen, before the image is sent
    "guest.held",        // the image is sent, before HELD
    "guest.destroying",  // before the source's copy is destroyed
    // In the home supervisor, in the order of a migration.
    "home.opening",        // before a node is asked for a session
    "home.connecting",     // session opened, before connecting
    "home.onward",         // before the source is told to connect to the target
    "home.asking",         // before ASK
    "home.freezing",       // before FREEZE, or before it freezes the process
    "home.sending",        // frozen, before the image is sent
    "home.receiving",      // before receiving the image
    "home.arrived",        // image received, before refilling the stand-in
    "home.refilled",       // the image is in the stand-in
    "home.registers",      // trial restore of the threads' registers
    "home.committing",     // before recording the location and sending GO
    "home.starting",       // GO sent, before resuming at home
    "home.clocks",         // check for remote clocks ahead of home's
    "home.leaving_agent",  // unmapping the agent
    "home.emptying",       // running remotely, before emptying the stand-in
    "home.unmapping",      // unmapping the stand-in's memory
    "home.finished",       // the migration is over
    "home.cloning",        // the agent of a migrated process is in its fork
    "home.new_thread",     // it is creating a thread
    "home.forking",        // the child of a migrated process gets its agent
});

struct Armed {
  std::string point;
  std::string action;
  unsigned pass = 0;  // 0: every pass
};

const Armed& ArmedFault() {
  static const Armed kArmed = [] {
    Armed armed;
    const char* text = std::getenv("SSI_FAULT");
    std::string value = text == nullptr ? "" : text;
    if (auto equals = value.find('='); equals != std::string::npos) {
      armed.point = value.substr(0, equals);
      if (auto at = armed.point.find('#'); at != std::string::npos) {
        armed.pass = static_cast<unsigned>(
            std::strtoul(armed.point.c_str() + at + 1, nullptr, 10));
        armed.point.resize(at);
      }
      armed.action = value.substr(equals + 1);
    }
    return armed;
  }();
  return kArmed;
}

}  // namespace

Action Hit(std::string_view point) {
  const Armed& armed = ArmedFault();
  if (armed.point.empty() || armed.point != point) {
    return Action::kNone;
  }
  static unsigned passes = 0;
  if (++passes != armed.pass && armed.pass != 0) {
    return Action::kNone;
  }
  if (armed.action == "kill") {
    // Simulates the death of the node: kills its daemon and this process.
    ::kill(::getppid(), SIGKILL);
    ::kill(::getpid(), SIGKILL);
  }
  if (armed.action == "stop") {
    (void)::raise(SIGSTOP);
  }
  if (armed.action == "fail") {
    return Action::kFail;
  }
  return armed.action == "cut" ? Action::kCut : Action::kNone;
}

Status Try(std::string_view point) {
  return Hit(point) == Action::kFail
             ? Fail(ErrorCode::kSystem, "{} fails for a test", point)
             : Status();
}

std::span<const std::string_view> Points() {
  return kPoints;
}

}  // namespace ssi::fault
