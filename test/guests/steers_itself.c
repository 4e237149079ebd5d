/* Says where it is, goes to the node that its argument names, computes there
   until there is a file "seen", and comes home: all with libssi. */
#include <errno.h>
#include <ssi.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void say(const char* what, int result) {
  printf("%s: %s\n", what, result == 0 ? "done" : strerror(errno));
}

static void say_where(void) {
  char node[64];
  if (ssi_where(0, node, sizeof node) == 0) {
    printf("on %s\n", node);
  } else {
    say("where", -1);
  }
}

int main(int argc, char** argv) {
  [[maybe_unused]] volatile unsigned long sum = 0;
  char small[2];
  if (argc != 2) {
    return 2;
  }
  say_where();
  say("migrate", ssi_migrate(0, argv[1]));
  say_where();
  while (access("seen", F_OK) != 0) {
    for (unsigned long i = 0; i < 10000000; ++i) {
      sum += i;
    }
  }
  say("again", ssi_migrate(0, argv[1]));
  say("lock", ssi_lock(0));
  say("unlock", ssi_unlock(0));
  say("nowhere", ssi_migrate(0, "nowhere"));
  say("parent", ssi_lock(getppid()));
  say("small", ssi_where(0, small, sizeof small));
  say("home", ssi_migrate(0, NULL));
  say_where();
  return 0;
}
