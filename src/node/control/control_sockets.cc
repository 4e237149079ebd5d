#include "node/control/control_sockets.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include <spdlog/spdlog.h>

#include "base/paths.h"
#include "base/unix_socket.h"

namespace ssi {

namespace {

using namespace std::chrono_literals;

constexpr auto kSocketCheckInterval = 1s;
constexpr int kPause = 5;

// Creates the socket's directory but not its parent: a login session's
// directory reappears at the next login. $SSI_CONTROL may be in any directory.
Status MakeDirectoryOf(const std::string& socket) {
  std::string directory = socket.substr(0, socket.rfind('/'));
  (void)::mkdir(directory.c_str(), 0700);
  auto ours = RuntimeDirs();
  return std::find(ours.begin(), ours.end(), directory) != ours.end()
             ? CheckPrivateDir(directory)
             : Status();
}

}  // namespace

Result<std::unique_ptr<ControlSockets>> ControlSockets::Listen(
    Loop& loop, const std::string& path, OnConnection on_connection) {
  std::unique_ptr<ControlSockets> sockets(
      new ControlSockets(loop, std::move(on_connection)));
  sockets->places_.push_back({path, nullptr, 0, 0, 0});
  SSI_TRY(sockets->Make(sockets->places_.front()));
  if (auto lasting = ControlSocketPaths().back(); lasting != path) {
    sockets->places_.push_back({lasting, nullptr, 0, 0, 0});
  }
  sockets->Look();
  return sockets;
}

ControlSockets::~ControlSockets() {
  for (const auto& place : places_) {
    if (IsIntact(place)) {
      ::unlink(place.path.c_str());
    }
  }
}

bool ControlSockets::IsIntact(const Place& place) {
  struct stat info {};
  return place.listener != nullptr && ::lstat(place.path.c_str(), &info) == 0 &&
         info.st_dev == place.device && info.st_ino == place.inode;
}

Status ControlSockets::Make(Place& place) {
  SSI_TRY(MakeDirectoryOf(place.path));
  SSI_ASSIGN(UniqueFd socket, ListenUnix(place.path));
  struct stat info {};
  if (::lstat(place.path.c_str(), &info) != 0) {
    return FailErrno(errno, "stat {}", place.path);
  }
  place.device = info.st_dev;
  place.inode = info.st_ino;
  place.listener = proto::Listener::Of(
      loop_, std::move(socket),
      [this](UniqueFd connection) { on_connection_(std::move(connection)); });
  return {};
}

// A path that another daemon has taken over is left alone until that daemon
// exits.
void ControlSockets::Look() {
  for (auto& place : places_) {
    if (IsIntact(place) || place.pause-- > 0) {
      continue;
    }
    bool had = place.listener != nullptr;
    bool made = Make(place).has_value();
    place.pause = made ? 0 : kPause;
    if (made && had) {
      spdlog::info("the control socket {} was missing and has been recreated",
                   place.path);
    }
  }
  poll_timer_.Start(kSocketCheckInterval, [this] { Look(); });
}

}  // namespace ssi
