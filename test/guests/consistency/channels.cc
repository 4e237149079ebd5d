// The ways in which the token passes from one process to the next.

#include <fcntl.h>
#include <linux/futex.h>
#include <sched.h>
#include <semaphore.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>

#include "../staged.h"
#include "operations.h"

namespace consistency {
namespace {

struct Inbox {
  sem_t semaphore;
  std::atomic<int> step;
};
Inbox* inboxes = nullptr;
int lock_fd = -1;
int token_fd = -1;

void SetLock(Feature kind, bool is_taken) {
  struct flock range {};
  range.l_type = is_taken ? F_WRLCK : F_UNLCK;
  SSI_MUST(kind == kFlock ? flock(lock_fd, is_taken ? LOCK_EX : LOCK_UN)
                          : fcntl(lock_fd, F_SETLKW, &range));
}

std::string TokenPath() {
  return "token-" + std::to_string(model.now.step);
}

int Peek(Feature channel) {
  int step = 0;
  if (channel == kNewFile) {
    step = access(TokenPath().c_str(), F_OK) == 0 ? model.now.step : 0;
  } else if (channel == kFileData) {
    SSI_MUST(pread(token_fd, &step, sizeof step, 0));
  } else {
    step = inboxes[model.me].step;
  }
  return step;
}

void Poll(Feature channel) {
  for (int tries = 1;; ++tries) {
    const int seen = Peek(channel);
    if (seen == model.now.step) {
      return;
    }
    if (channel == kFutex) {
      syscall(SYS_futex, &inboxes[model.me].step, FUTEX_WAIT, seen, nullptr);
    } else if (channel == kYield && tries < 200) {
      sched_yield();
    } else {
      usleep(std::min(200 * tries, 10000));
    }
  }
}

}  // namespace

void MapChannelMemory() {
  inboxes = guest::MapShared<std::array<Inbox, kProcesses>>()->data();
  for (int i = 0; i < kProcesses; ++i) {
    SSI_MUST(sem_init(&inboxes[i].semaphore, 1, 0));
  }
}

void OpenChannelFiles() {
  lock_fd = SSI_OK(open("lock", O_RDWR | O_CREAT, 0600));
  token_fd = SSI_OK(open("token", O_RDWR | O_CREAT, 0600));
}

void Notify(int pairs, int process) {
  SSI_MUST(write(pairs + 2 * process + 1, "", 1));
}

void AwaitNotice(int pairs) {
  char byte = 0;
  SSI_MUST(read(pairs + 2 * model.me, &byte, 1));
}

// The next holder may wait for a lock only once it is held.
void PrepareToGive(Feature channel, int to) {
  if (channel == kFlock || channel == kRecordLock) {
    SetLock(channel, true);
    Notify(kPipes, to);
  }
}

void Give(Feature channel, int to) {
  const int step = model.now.step;
  switch (channel) {
    case kPipe:
    case kSocket:
      Notify(channel == kPipe ? kPipes : kSockets, to);
      break;
    case kSignal:
      SSI_MUST(kill(model.pids[to], SIGUSR1));
      break;
    case kSemaphore:
      SSI_MUST(sem_post(&inboxes[to].semaphore));
      break;
    case kFlock:
    case kRecordLock:
      SetLock(channel, false);
      break;
    case kNewFile:
      SSI_MUST(mkdir(TokenPath().c_str(), 0700));
      break;
    case kFileData:
      SSI_MUST(pwrite(token_fd, &step, sizeof step, 0));
      break;
    default:
      inboxes[to].step = step;
      if (channel == kFutex) {
        SSI_MUST(syscall(SYS_futex, &inboxes[to].step, FUTEX_WAKE, 1));
      }
  }
}

void Take(Feature channel) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGUSR1);
  switch (channel) {
    case kPipe:
    case kSocket:
      AwaitNotice(channel == kPipe ? kPipes : kSockets);
      break;
    case kSignal:
      SSI_MUST(sigwaitinfo(&signals, nullptr));
      break;
    case kSemaphore:
      SSI_MUST(sem_wait(&inboxes[model.me].semaphore));
      break;
    case kFlock:
    case kRecordLock:
      AwaitNotice(kPipes);
      SetLock(channel, true);
      SetLock(channel, false);
      break;
    default:
      Poll(channel);
  }
}

}  // namespace consistency
