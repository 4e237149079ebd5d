// Gives itself a user namespace in the middle of its work, and then does what
// needs one: it is root there, has a network and a child that is the first
// process of its own. Argument: a file that it waits for before it forks.
#include <fcntl.h>
#include <sched.h>

#include <string>

#include "guest.h"

namespace {

void WriteTo(const char* path, const std::string& text) {
  const int fd = SSI_OK(open(path, O_WRONLY));
  SSI_EQ(write(fd, text.data(), text.size()), text.size());
  SSI_OK(close(fd));
}

}  // namespace

int main(int argc, char** argv) {
  SSI_EQ(argc, 2);
  const uid_t user = getuid();
  guest::Compute(20);
  SSI_OK(unshare(CLONE_NEWUSER));
  guest::Compute(20);
  WriteTo("/proc/self/uid_map", "0 " + std::to_string(user) + " 1");
  SSI_EQ(getuid(), 0);
  SSI_OK(unshare(CLONE_NEWNET | CLONE_NEWPID));
  puts("in it");
  fflush(stdout);
  while (access(argv[1], F_OK) != 0) {
    guest::Compute(10);
  }
  guest::Compute(20);
  const pid_t child = SSI_OK(fork());
  if (child == 0) {
    _exit(getpid() == 1 ? 7 : 8);
  }
  int status = 0;
  SSI_EQ(waitpid(child, &status, 0), child);
  SSI_EQ(WEXITSTATUS(status), 7);
  puts("PASS");
}
