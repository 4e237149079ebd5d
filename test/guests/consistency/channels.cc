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
int size_fd = -1;
int view_fd = -1;
std::array<sem_t*, kProcesses> named_semaphores{};
// The step, for the channels that map a named object.
std::array<std::atomic<int>*, kFileView + 1> mapped_steps{};

std::string SemaphoreName(int process) {
  return RunName() + "-" + std::to_string(process);
}

void MapStep(Feature channel, int protection, int fd) {
  if (model.enabled[channel]) {
    mapped_steps[channel] = guest::MapOrFail<std::atomic<int>>(
        sizeof(int), protection, MAP_SHARED, fd);
  }
  SSI_MUST(close(fd));
}

void SetLock(Feature kind, bool is_taken) {
  struct flock range {};
  range.l_type = is_taken ? F_WRLCK : F_UNLCK;
  SSI_MUST(kind == kFlock ? flock(lock_fd, is_taken ? LOCK_EX : LOCK_UN)
                          : fcntl(lock_fd, F_SETLKW, &range));
}

std::string TokenPath() {
  return "token-" + std::to_string(model.now.step);
}

long TokenSize() {
  const int way = model.now.step % 3;
  if (way == 0) {
    return SSI_MUST(lseek(size_fd, 0, SEEK_END));
  }
  struct stat info {};
  SSI_MUST(way == 1 ? fstat(size_fd, &info) : stat("size", &info));
  return info.st_size;
}

void AwaitSignal() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGUSR1);
  // A checkpoint interrupts this call (docs/checkpoint-limits.md).
  SSI_MUST(model.enabled[kSavedAgain]
               ? TEMP_FAILURE_RETRY(sigwaitinfo(&signals, nullptr))
               : sigwaitinfo(&signals, nullptr));
}

int Peek(Feature channel) {
  int step = 0;
  if (channel == kNewFile || channel == kRenamed) {
    step = access(TokenPath().c_str(), F_OK) == 0 ? model.now.step : 0;
  } else if (channel == kFileData) {
    SSI_MUST(pread(token_fd, &step, sizeof step, 0));
  } else if (channel == kFileSize) {
    step = static_cast<int>(TokenSize());
  } else if (mapped_steps[channel] != nullptr) {
    step = *mapped_steps[channel];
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
      usleep(std::min(200 * tries, model.enabled[kRace] ? 1500 : 10000));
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
  size_fd = SSI_OK(open("size", O_RDWR | O_CREAT, 0600));
  view_fd = SSI_OK(open("view", O_WRONLY));
  MapStep(kFileView, PROT_READ, SSI_OK(open("view", O_RDONLY)));
  MapStep(kFileMap, PROT_READ | PROT_WRITE, SSI_OK(open("map", O_RDWR)));
  MapStep(kShmWord, PROT_READ | PROT_WRITE,
          SSI_OK(shm_open(RunName().c_str(), O_RDWR, 0)));
  for (int i = 0; i < kProcesses && model.enabled[kNamedSemaphore]; ++i) {
    named_semaphores[i] = sem_open(SemaphoreName(i).c_str(), 0);
    SSI_TRUE(named_semaphores[i] != SEM_FAILED);
  }
}

void CreateChannelObjects() {
  constexpr int kFlags = O_RDWR | O_CREAT | O_EXCL;
  for (const int fd : {open("view", kFlags, 0600), open("map", kFlags, 0600),
                       shm_open(RunName().c_str(), kFlags, 0600)}) {
    SSI_MUST(ftruncate(fd, sizeof(int)));
    SSI_MUST(close(fd));
  }
  for (int i = 0; i < kProcesses; ++i) {
    sem_t* semaphore = sem_open(SemaphoreName(i).c_str(), kFlags, 0600, 0);
    SSI_TRUE(semaphore != SEM_FAILED);
    SSI_MUST(sem_close(semaphore));
  }
}

void UnlinkChannelObjects() {
  SSI_MUST(shm_unlink(RunName().c_str()));
  for (int i = 0; i < kProcesses; ++i) {
    SSI_MUST(sem_unlink(SemaphoreName(i).c_str()));
  }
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
  } else if (channel == kRenamed) {
    SSI_MUST(mkdir((TokenPath() + ".new").c_str(), 0700));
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
    case kRenamed:
      SSI_MUST(rename((TokenPath() + ".new").c_str(), TokenPath().c_str()));
      break;
    case kFileData:
    case kFileView:
      SSI_MUST(pwrite(channel == kFileData ? token_fd : view_fd, &step,
                      sizeof step, 0));
      break;
    case kFileSize:
      SSI_MUST(ftruncate(size_fd, step));
      break;
    case kNamedSemaphore:
      SSI_MUST(sem_post(named_semaphores[to]));
      break;
    case kShmWord:
    case kFileMap:
      *mapped_steps[channel] = step;
      break;
    default:
      inboxes[to].step = step;
      if (channel == kFutex) {
        SSI_MUST(syscall(SYS_futex, &inboxes[to].step, FUTEX_WAKE, 1));
      }
  }
}

void Take(Feature channel) {
  switch (channel) {
    case kPipe:
    case kSocket:
      AwaitNotice(channel == kPipe ? kPipes : kSockets);
      break;
    case kSignal:
      AwaitSignal();
      break;
    case kNamedSemaphore:
      SSI_MUST(sem_wait(named_semaphores[model.me]));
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
