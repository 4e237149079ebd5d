#include "cluster/up/servers.h"

#include <arpa/inet.h>
#include <pwd.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include "base/path_names.h"

namespace ssi::test {

namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr const char* kServer = "/usr/sbin/sshd";

std::string UserName() {
  const passwd* user = ::getpwuid(::getuid());
  return user == nullptr ? "root" : user->pw_name;
}

// One that nobody listens at now.
unsigned FreePort() {
  int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  REQUIRE(::bind(fd, generic, size) == 0);
  REQUIRE(::getsockname(fd, generic, &size) == 0);
  ::close(fd);
  return ntohs(address.sin_port);
}

}  // namespace

void Servers::MakeKeys() const {
  Spawn spawn;
  spawn.directory = directory_.path();
  spawn.command = {
      "sh", "-ec",
      "for key in host user; do ssh-keygen -q -t ed25519 -N '' -f $key; done\n"
      "mkdir bin; printf '#!/bin/sh\\nexec /usr/bin/ssh -F %s/ssh_config "
      "\"$@\"\\n' \"$PWD\" >bin/ssh; chmod 755 bin/ssh"};
  const auto made = RunToEnd(spawn);
  INFO(made.err);
  REQUIRE(Describe(made.status) == "exit 0");
}

void Servers::WriteSshConfig() const {
  std::ofstream config(directory_.path() + "/ssh_config");
  std::ofstream known(directory_.path() + "/known_hosts");
  const std::string key = ReadAllOf(directory_.path() + "/host.pub");
  for (const auto& server : servers_) {
    config << fmt::format("Host {}\n  HostName 127.0.0.1\n  Port {}\n",
                          server.name, server.port);
    known << fmt::format("[127.0.0.1]:{} {}", server.port, key);
  }
  config << fmt::format(
      "Host *\n  User {0}\n  IdentityFile {1}/user\n  IdentitiesOnly yes\n"
      "  UserKnownHostsFile {1}/known_hosts\n  GlobalKnownHostsFile "
      "/dev/null\n",
      UserName(), directory_.path());
}

void Servers::Start(const std::string& name) {
  const std::string directory = DirectoryOf(name);
  fs::create_directories(directory);
  const unsigned port = FreePort();
  const char* run = std::getenv("SSI_TEST_RUN");
  std::ofstream(directory + "/sshd_config") << fmt::format(
      "ListenAddress 127.0.0.1:{0}\nHostKey {1}/host\n"
      "AuthorizedKeysFile {1}/user.pub\nPidFile none\nStrictModes no\n"
      "PasswordAuthentication no\nKbdInteractiveAuthentication no\n"
      "PermitRootLogin yes\n"
      "SetEnv HOME={2} SSI_RUNTIME_DIR={2}/run SSI_TEST_RUN={3}\n",
      port, directory_.path(), directory, run == nullptr ? "" : run);
  Spawn spawn;
  spawn.out = spawn.err = directory + "/log";
  spawn.command = {"setpriv", "--pdeathsig", "KILL",
                   "--",      kServer,       "-D",
                   "-e",      "-f",          directory + "/sshd_config"};
  servers_.push_back({name, port, std::make_unique<Child>(spawn)});
}

Servers::Servers(const std::vector<std::string>& names) {
  if (!fs::exists(kServer)) {
    SkipTest("openssh-server is not installed");
  }
  if (::geteuid() == 0) {
    SkipTest("root has whole machines for this: hosts_test");
  }
  MakeKeys();
  fs::create_directories(DirectoryOf("home"));
  for (const auto& name : names) {
    Start(name);
  }
  WriteSshConfig();
  for (const auto& name : names) {
    INFO(ReadAllOf(DirectoryOf(name) + "/log"));
    REQUIRE(Eventually(
        [&] {
          return ReadAllOf(DirectoryOf(name) + "/log")
                     .find("Server listening") != std::string::npos;
        },
        10s));
  }
}

Servers::~Servers() {
  for (const auto& entry : fs::directory_iterator(directory_.path())) {
    const std::string name = entry.path().filename();
    const pid_t left = entry.is_directory() ? SsidOf(name) : 0;
    INFO(name);
    CHECK(left == 0);
    if (left != 0) {
      ::kill(left, SIGKILL);
    }
  }
}

Spawn Servers::AtHome(std::vector<std::string> command) const {
  const std::string home = DirectoryOf("home");
  Spawn spawn;
  spawn.command = std::move(command);
  const char* path = std::getenv("PATH");
  spawn.environment = {
      {"PATH", fmt::format("{}/bin:{}:{}", directory_.path(), SSI_BIN_DIR,
                           path == nullptr ? "/usr/bin:/bin" : path)},
      {"SSI_RUNTIME_DIR", home + "/run"},
      {"XDG_STATE_HOME", home + "/state"},
      {"SSI_KEY", home + "/key"}};
  return spawn;
}

Output Servers::Ssictl(std::vector<std::string> arguments,
                       std::chrono::milliseconds limit) const {
  arguments.insert(arguments.begin(), "ssictl");
  auto spawn = AtHome(std::move(arguments));
  spawn.new_session = true;  // no terminal: nobody is asked
  return RunToEnd(std::move(spawn), limit);
}

// Who listens at the socket of its control, which a killed one does not.
pid_t Servers::SsidOf(const std::string& name) const {
  const std::string path = DirectoryOf(name) + "/run/control";
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  REQUIRE(path.size() < sizeof address.sun_path);
  std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
  int fd = ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  ucred peer{};
  socklen_t size = sizeof peer;
  const bool is_there =
      ::connect(fd, reinterpret_cast<const sockaddr*>(&address),
                sizeof address) == 0 &&
      ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0;
  ::close(fd);
  return is_there ? peer.pid : 0;
}

}  // namespace ssi::test
