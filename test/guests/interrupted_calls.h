// Objects for interrupted_calls.cc to block on (idle pipes, sockets, locks and
// queues), and builders for the calls that have several variants.
#ifndef SSI_TEST_GUESTS_INTERRUPTED_CALLS_H_
#define SSI_TEST_GUESTS_INTERRUPTED_CALLS_H_

#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/futex.h>
#include <mqueue.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/msg.h>
#include <sys/select.h>
#include <sys/sem.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <functional>
#include <string>

#include "guest.h"
#include "system_v.h"

namespace {

int wait_seconds = 0;  // of a call that nothing interrupts

std::string directory;
char bytes[1 << 16];

sigset_t Set(int signal) {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, signal);
  return set;
}
sigset_t Blocked(int signal) {
  sigset_t set = Set(signal);
  SSI_OK(sigprocmask(SIG_BLOCK, &set, nullptr));
  return set;
}

timespec AtTheEnd(clockid_t clock) {
  timespec now{};
  SSI_OK(clock_gettime(clock, &now));
  now.tv_sec += wait_seconds;
  return now;
}
struct Pair {
  int one;
  int other;
};
Pair EmptyPipe() {
  int ends[2];
  SSI_OK(pipe(ends));
  return {ends[0], ends[1]};
}
int Fill(int fd) {
  SSI_OK(fcntl(fd, F_SETFL, O_NONBLOCK));
  while (write(fd, bytes, sizeof bytes) > 0) {
  }
  while (write(fd, bytes, 1) > 0) {
  }
  SSI_OK(fcntl(fd, F_SETFL, 0));
  return fd;
}
int FullPipe() {
  return Fill(EmptyPipe().other);
}
int Socket(int timed_option = 0) {
  int pair[2];
  timeval time{wait_seconds, 0};
  SSI_OK(socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
  if (timed_option != 0) {
    SSI_OK(setsockopt(pair[0], SOL_SOCKET, timed_option, &time, sizeof time));
  }
  return pair[0];
}
struct Listening {
  int fd;
  sockaddr_un address;
};
Listening Listener() {
  Listening listening{socket(AF_UNIX, SOCK_STREAM, 0), {}};
  listening.address.sun_family = AF_UNIX;
  snprintf(listening.address.sun_path, sizeof listening.address.sun_path,
           "%s/s", directory.c_str());
  SSI_OK(bind(listening.fd,
              reinterpret_cast<const sockaddr*>(&listening.address),
              sizeof listening.address));
  SSI_OK(listen(listening.fd, 0));
  return listening;
}
int LockFile() {
  return SSI_OK(open((directory + "/lock").c_str(), O_RDWR | O_CREAT, 0600));
}
// A child that holds all locks and never exits by itself.
pid_t child = 0;
void MakeChild() {
  Pair ready = EmptyPipe();
  child = SSI_OK(fork());
  if (child == 0) {
    int fd = LockFile();
    struct flock all {};
    all.l_type = F_WRLCK;
    SSI_OK(flock(fd, LOCK_EX));
    SSI_OK(fcntl(fd, F_SETLK, &all));
    SSI_EQ(write(ready.other, "r", 1), 1);
    while (true) {
      pause();
    }
  }
  SSI_EQ(read(ready.one, bytes, 1), 1);
}
int Queue(long count) {
  mq_attr attr{};
  attr.mq_maxmsg = 1;
  attr.mq_msgsize = 8;
  std::string name = "/ssi-calls-" + std::to_string(getpid());
  int queue =
      SSI_OK(mq_open(name.c_str(), O_RDWR | O_CREAT | O_EXCL, 0600, &attr));
  SSI_OK(mq_unlink(name.c_str()));
  for (long i = 0; i < count; ++i) {
    SSI_OK(mq_send(queue, "message", 8, 0));
  }
  return queue;
}
struct Message {
  long type = 1;
  char text[1024]{};
};
// Removed at the end, because they outlive the process.
int messages = -1;
int semaphore = -1;
int Messages(bool full) {
  messages = SSI_OK(guest::NewQueue());
  Message message;
  while (full &&
         msgsnd(messages, &message, sizeof message.text, IPC_NOWAIT) == 0) {
  }
  return messages;
}
int Semaphore() {
  return semaphore = SSI_OK(guest::NewSemaphores(1));
}
aio_context_t Ring() {
  aio_context_t ring = 0;
  SSI_OK(syscall(SYS_io_setup, 1, &ring));
  return ring;
}

constexpr std::size_t kSetSize = 8;
timespec wait_limit{};

using Call = std::function<long()>;

std::uint32_t word = 0;

template <int kNumber, typename... Arguments>
Call Plain(Arguments... arguments) {
  return [=] {
    return syscall(kNumber, arguments...);
  };
}

Call EpollWait(int kind, bool timed) {
  int fd = SSI_OK(epoll_create1(0));
  return [=]() -> long {
    epoll_event event{};
    sigset_t set = Set(SIGUSR2);
    int millis = timed ? 1000 * wait_seconds : -1;
    if (kind == SYS_epoll_wait) {
      return syscall(SYS_epoll_wait, fd, &event, 1, millis);
    }
    if (kind == SYS_epoll_pwait) {
      return syscall(SYS_epoll_pwait, fd, &event, 1, millis, &set, kSetSize);
    }
    return syscall(SYS_epoll_pwait2, fd, &event, 1,
                   timed ? &wait_limit : nullptr, &set, kSetSize);
  };
}
Call Select(bool timed) {
  return [=]() -> long {
    timeval limit{wait_seconds, 0};
    return syscall(SYS_select, 0, nullptr, nullptr, nullptr,
                   timed ? &limit : nullptr);
  };
}
Call Pselect(bool timed) {
  return [=]() -> long {
    timespec limit = wait_limit;
    return syscall(SYS_pselect6, 0, nullptr, nullptr, nullptr,
                   timed ? &limit : nullptr, nullptr);
  };
}
Call Ppoll(bool timed) {
  return [=]() -> long {
    timespec limit = wait_limit;
    sigset_t set = Set(SIGUSR2);
    return syscall(SYS_ppoll, nullptr, 0, timed ? &limit : nullptr, &set,
                   kSetSize);
  };
}
Call SigWait(const timespec* limit) {
  sigset_t set = Blocked(SIGUSR2);
  return [=] {
    return syscall(SYS_rt_sigtimedwait, &set, nullptr, limit, kSetSize);
  };
}
Call Futex(int operation, const timespec* limit) {
  return Plain<SYS_futex>(&word, operation, 0, limit, nullptr,
                          FUTEX_BITSET_MATCH_ANY);
}
Call Lock(int command) {
  MakeChild();
  int fd = LockFile();
  return [=]() -> long {
    struct flock all {};
    all.l_type = F_WRLCK;
    return fcntl(fd, command, &all);
  };
}
Call ReadOf(int fd) {
  return Plain<SYS_read>(fd, bytes, std::size_t{128});
}

}  // namespace

#endif  // SSI_TEST_GUESTS_INTERRUPTED_CALLS_H_
