// How the processes find each other. A job with checkpoints inherits no file
// descriptors and has its own pids, so both pass through a Unix socket.

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>

#include "../guest.h"
#include "operations.h"

namespace consistency {
namespace {

constexpr std::array kFirstFds = {kPipes, kSockets, kMailboxes};
constexpr int kEnds = 2 * kProcesses;
using PairFds = std::array<int, kFirstFds.size() * kEnds>;

struct Report {
  int process = 0;
  pid_t pid = 0;
};

int listener = -1;
Pids inner_pids{};  // as the launched processes see them

// `attach` is bind or connect. The address is abstract.
template <typename Attach>
int OpenSocket(Attach attach) {
  sockaddr_un address{AF_UNIX, {}};
  RunName().copy(address.sun_path + 1, sizeof address.sun_path - 1);
  const int fd = SSI_OK(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  SSI_MUST(attach(fd, reinterpret_cast<sockaddr*>(&address), sizeof address));
  return fd;
}

int Accept() {
  return SSI_OK(accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
}

PairFds FixedFds() {
  PairFds fds{};
  for (int i = 0; i < std::ssize(fds); ++i) {
    fds[i] = kFirstFds[i / kEnds] + i % kEnds;
  }
  return fds;
}

void MoveToFixedFds(const PairFds& fds) {
  const PairFds fixed = FixedFds();
  for (std::size_t i = 0; i < fds.size(); ++i) {
    SSI_MUST(dup2(fds[i], fixed[i]));
    SSI_MUST(close(fds[i]));
  }
}

// `transfer` is sendmsg or recvmsg. Closes the connection.
template <typename Transfer>
PairFds PassFds(Transfer transfer, int connection, PairFds fds) {
  struct {
    alignas(cmsghdr) std::array<char, sizeof(cmsghdr)> head;
    PairFds fds;
  } control{{}, fds};
  const cmsghdr head{CMSG_LEN(sizeof fds), SOL_SOCKET, SCM_RIGHTS};
  memcpy(control.head.data(), &head, sizeof head);
  iovec byte{model.buffer.data(), 1};
  msghdr message{nullptr, 0, &byte, 1, &control, sizeof control, 0};
  SSI_EQ(transfer(connection, &message, 0), 1);
  SSI_MUST(close(connection));
  return control.fds;
}

}  // namespace

std::string RunName() {
  return "/ssi-consistency-run-" + std::to_string(model.segment_id);
}

void CreatePairs() {
  PairFds fds{};
  for (int i = 0; i < std::ssize(fds); i += 2) {
    SSI_MUST(i < kEnds ? pipe(&fds[i])
                       : socketpair(AF_UNIX, SOCK_STREAM, 0, &fds[i]));
  }
  MoveToFixedFds(fds);
  listener = OpenSocket(bind);
  SSI_MUST(listen(listener, kProcesses));
}

void SendPairs() {
  PassFds(sendmsg, Accept(), FixedFds());
}

void ReceivePairs() {
  MoveToFixedFds(PassFds(recvmsg, OpenSocket(connect), {}));
}

void Join() {
  const int connection = OpenSocket(connect);
  const Report report{model.me, getpid()};
  SSI_MUST(write(connection, &report, sizeof report));
  SSI_MUST(close(connection));
  SSI_MUST(read(kPipes + 2 * model.me, model.pids.data(), sizeof model.pids));
}

void AwaitAll() {
  for (int i = 0; i < kProcesses; ++i) {
    const int connection = Accept();
    Report report;
    ucred peer{};
    socklen_t size = sizeof peer;
    SSI_MUST(read(connection, &report, sizeof report));
    SSI_MUST(getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size));
    SSI_MUST(close(connection));
    model.pids[report.process] = peer.pid;
    inner_pids[report.process] = report.pid;
  }
  if (model.enabled[kSaved]) {
    inner_pids[0] = 0;
  }
}

// Process 1 comes last: it begins at once, and its token uses the same pipes.
void StartAll() {
  for (const int i : {0, 2, 3, 1}) {
    const Pids& pids = i == 0 ? model.pids : inner_pids;
    SSI_MUST(write(kPipes + 2 * i + 1, pids.data(), sizeof pids));
  }
}

}  // namespace consistency
