/* Has a child compute on the node that its argument names, and executes this
   program there, or fails to: all with libssi. Computing goes on until there is
   a file "seen". */
#include <errno.h>
#include <ssi.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

extern char** environ;

static void say_where(const char* who) {
  char node[64] = "?";
  (void)ssi_where(0, node, sizeof node);
  printf("%s on %s\n", who, node);
  fflush(stdout);
}

static void compute(void) {
  [[maybe_unused]] volatile unsigned long sum = 0;
  while (access("seen", F_OK) != 0) {
    for (unsigned long i = 0; i < 10000000; ++i) {
      sum += i;
    }
  }
}

static int begin_on(const char* program, const char* node, const char* what) {
  char* arguments[] = {(char*)program, (char*)node, (char*)what, NULL};
  ssi_rexec(node, program, arguments, environ);
  printf("exec: %s\n", strerror(errno));
  say_where("still");
  return 1;
}

int main(int argc, char** argv) {
  int status = 0;
  if (argc == 3 && strcmp(argv[2], "new") == 0) {
    say_where("the new program");
    compute();
    return 5;
  }
  if (argc != 3) {
    return 2;
  }
  if (strcmp(argv[2], "exec") == 0) {
    (void)begin_on("/nowhere", argv[1], "new");
    return begin_on(argv[0], argv[1], "new");
  }
  if (ssi_rfork("nowhere") < 0) {
    printf("nowhere: %s\n", strerror(errno));
  }
  printf("left: %s\n", waitpid(-1, NULL, WNOHANG) < 0 ? strerror(errno) : "?");
  fflush(stdout);
  pid_t child = ssi_rfork(argv[1]);
  if (child < 0) {
    perror("ssi_rfork");
    return 1;
  }
  if (child == 0) {
    say_where("the child");
    compute();
    _exit(4);
  }
  (void)waitpid(child, &status, 0);
  printf("it ended with %d\n", WEXITSTATUS(status));
  say_where("the parent");
  return 0;
}
