// Changes files beside a fast timer whose handler lacks SA_RESTART, until the
// file "end" exists. Natively no call fails. Creates "ready" once it has begun.
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/time.h>

#include "guest.h"

namespace {

void* ChangeFiles(void* argument) {
  const char* name = static_cast<char*>(argument);
  do {
    const int fd =
        SSI_OK(open(name, O_WRONLY | O_CREAT | O_EXCL | O_APPEND, 0600));
    SSI_EQ(write(fd, "x", 1), 1);
    SSI_OK(fchmod(fd, 0644));
    SSI_OK(close(fd));
    SSI_OK(unlink(name));
    sigset_t mask;
    pthread_sigmask(SIG_BLOCK, nullptr, &mask);
    SSI_TRUE(sigismember(&mask, SIGUSR1) && !sigismember(&mask, SIGALRM));
  } while (access("end", F_OK) != 0);
  return nullptr;
}

}  // namespace

int main() {
  struct sigaction action {};
  action.sa_handler = [](int) {
  };
  sigaddset(&action.sa_mask, SIGUSR1);
  SSI_OK(sigaction(SIGALRM, &action, nullptr));
  SSI_OK(sigprocmask(SIG_SETMASK, &action.sa_mask, nullptr));
  const itimerval timer{{0, 1000}, {0, 1000}};
  SSI_OK(setitimer(ITIMER_REAL, &timer, nullptr));
  char names[][2] = {"a", "b"};
  pthread_t thread;
  SSI_EQ(pthread_create(&thread, nullptr, ChangeFiles, names[0]), 0);
  SSI_OK(mkdir("ready", 0700));
  ChangeFiles(names[1]);
  SSI_EQ(pthread_join(thread, nullptr), 0);
  puts("PASS");
}
