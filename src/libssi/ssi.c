/* libssi: each function sends a request to ssid over its control socket. Plain
   C without dependencies, so that linking it adds only these functions. */
#include "libssi/ssi.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "libssi/fields.h"

/* NOLINTBEGIN(*UnsafeBufferHandling): glibc has no memcpy_s or snprintf_s. */

#define SSI_API __attribute__((visibility("default")))

/* Field numbers of control.proto. */
enum {
  kJobRequest = 4,
  kJobResponse = 5,
  kRequestId = 1,
  kRequestMove = 5,
  kRequestSteer = 10,
  kRequestEvents = 11,
  kRequestWhere = 16,
  kPid = 1, /* in the move, steer and where requests */
  kMoveNode = 2,
  kMoveNextProgramOf = 7,
  kSteerLocked = 2,
  kEventsFollow = 1,
  kResponseError = 2,
  kResponseProcesses = 4,
  kResponseEvents = 9,
  kResponseCode = 10,
  kFirstOfList = 1,
  kProcessWhere = 5,
  kEventTime = 1,
  kEventNode = 2,
  kEventState = 4,
  kEventReason = 5,
};

/* Copies `from` as a C string. Returns false if it was truncated. */
static bool copy(struct text from, char *to, size_t size) {
  size_t length = from.size < size ? from.size : size - 1;
  if (length > 0) {
    memcpy(to, from.data, length);
  }
  to[length] = '\0';
  return length == from.size;
}

/* ---- the control socket -------------------------------------------------- */

static int fail(int error) {
  errno = error;
  return -1;
}

static int close_and_fail(int fd, int error) {
  close(fd);
  return fail(error);
}

/* Connects to the socket `name` in `directory`. The peer must be this user. */
static int connect_to(const char *directory, const char *name) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  size_t size = sizeof address.sun_path;
  int length = snprintf(address.sun_path, size, "%s%s", directory, name);
  if (length < 0 || (size_t)length >= size) {
    return fail(ENAMETOOLONG);
  }
  int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
  if (fd < 0) {
    return -1;
  }
  while (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
    if (errno != EINTR) {
      return close_and_fail(fd, errno == ENOENT ? ECONNREFUSED : errno);
    }
  }
  struct ucred peer = {.uid = (uid_t)-1};
  socklen_t peer_size = sizeof peer;
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &peer_size) != 0 ||
      peer.uid != getuid()) {
    return close_and_fail(fd, ECONNREFUSED);
  }
  return fd;
}

/* Mirrors src/base/paths.cc: uses the path from the environment if set, or else
   tries the login session's runtime directory and then /tmp. */
static int connect_to_ssid(void) {
  const char *control = secure_getenv("SSI_CONTROL");
  const char *runtime = secure_getenv("SSI_RUNTIME_DIR");
  const char *session = secure_getenv("XDG_RUNTIME_DIR");
  char usual[64];
  if (control != NULL && *control != '\0') {
    return connect_to(control, "");
  }
  if (runtime != NULL && *runtime != '\0') {
    return connect_to(runtime, "/control");
  }
  int fd = -1;
  if (session != NULL && *session == '/') {
    fd = connect_to(session, "/ssi/control");
  }
  if (fd < 0) {
    (void)snprintf(usual, sizeof usual, "/run/user/%u", (unsigned)getuid());
    fd = connect_to(usual, "/ssi/control");
  }
  if (fd < 0) {
    (void)snprintf(usual, sizeof usual, "/tmp/ssi-%u", (unsigned)getuid());
    fd = connect_to(usual, "/control");
  }
  return fd;
}

/* Response buffer. A longer response is an error. */
struct answer {
  unsigned char data[16384];
};

/* Receives the next response from `fd`. `response` points into `answer`. */
static int receive(int fd, struct answer *answer, struct text *response) {
  struct text message;
  ssize_t n = 0;
  do {
    n = recv(fd, answer->data, sizeof answer->data, 0);
  } while (n < 0 && errno == EINTR);
  if (n <= 0) {
    return n == 0 ? fail(ECONNRESET) : -1;
  }
  message.data = answer->data;
  message.size = (size_t)n;
  *response = find(message, kJobResponse).bytes;
  if (response->data == NULL) {
    return fail(EPROTO);
  }
  int code = (int)find(*response, kResponseCode).value;
  if (code != 0 && code != EALREADY) {
    return fail(code);
  }
  return find(*response, kResponseError).bytes.size > 0 ? fail(EIO) : 0;
}

/* Sends a request with one field. Returns the socket for its responses. */
static int ask(unsigned field, const struct writer *what) {
  struct writer request = {.size = 0};
  struct writer message = {.size = 0};
  put_number(&request, kRequestId, 1);
  put_message(&request, field, what);
  put_message(&message, kJobRequest, &request);
  if (message.overflow) {
    return fail(ENAMETOOLONG);
  }
  int fd = connect_to_ssid();
  if (fd < 0) {
    return -1;
  }
  while (send(fd, message.data, message.size, MSG_NOSIGNAL) < 0) {
    if (errno != EINTR) {
      return close_and_fail(fd, errno == EPIPE ? ECONNRESET : errno);
    }
  }
  return fd;
}

/* Sends a request and receives its single response. */
static int call(unsigned field, const struct writer *what,
                struct answer *answer, struct text *response) {
  int fd = ask(field, what);
  if (fd < 0) {
    return -1;
  }
  if (receive(fd, answer, response) != 0) {
    return close_and_fail(fd, errno);
  }
  close(fd);
  return 0;
}

static void put_pid(struct writer *to, pid_t pid) {
  put_number(to, kPid, (uint64_t)(pid == 0 ? getpid() : pid));
}

/* ---- the functions ------------------------------------------------------- */

SSI_API int ssi_where(pid_t pid, char *node, size_t size) {
  struct writer what = {.size = 0};
  struct answer answer;
  struct text response;
  if (size == 0) {
    return fail(ERANGE);
  }
  put_pid(&what, pid);
  if (call(kRequestWhere, &what, &answer, &response) != 0) {
    return -1;
  }
  struct text list = find(response, kResponseProcesses).bytes;
  struct text process = find(list, kFirstOfList).bytes;
  struct text where = find(process, kProcessWhere).bytes;
  if (where.size == 0) {
    return fail(EPROTO);
  }
  return copy(where, node, size) ? 0 : fail(ERANGE);
}

SSI_API int ssi_migrate(pid_t pid, const char *node) {
  struct writer what = {.size = 0};
  struct answer answer;
  struct text response;
  put_pid(&what, pid);
  if (node != NULL) {
    put_bytes(&what, kMoveNode, node, strlen(node));
  }
  return call(kRequestMove, &what, &answer, &response);
}

/* Makes the next program that this thread executes start on `node`. NULL
   cancels that. */
static int choose(const char *node) {
  struct writer what = {.size = 0};
  struct answer answer;
  struct text response;
  put_pid(&what, 0);
  if (node != NULL) {
    put_bytes(&what, kMoveNode, node, strlen(node));
  }
  put_number(&what, kMoveNextProgramOf, (uint64_t)syscall(SYS_gettid));
  return call(kRequestMove, &what, &answer, &response);
}

SSI_API int ssi_rexec(const char *node, const char *path, char *const argv[],
                      char *const envp[]) {
  if (node == NULL) {
    return execve(path, argv, envp);
  }
  if (choose(node) != 0) {
    return -1;
  }
  (void)execve(path, argv, envp);
  int error = errno;
  (void)choose(NULL);
  return fail(error);
}

/* Reads one byte. Returns false on end of file or error. */
static bool take_byte(int fd) {
  char byte = 0;
  ssize_t n = 0;
  do {
    n = read(fd, &byte, 1);
  } while (n < 0 && errno == EINTR);
  return n == 1;
}

/* The child waits until the parent has migrated it, and exits if that fails. */
SSI_API pid_t ssi_rfork(const char *node) {
  int there[2];
  if (pipe2(there, O_CLOEXEC) != 0) {
    return -1;
  }
  pid_t child = fork();
  if (child == 0) {
    close(there[1]);
    if (!take_byte(there[0])) {
      _exit(127);
    }
    close(there[0]);
    return 0;
  }
  int error = errno;
  close(there[0]);
  if (child > 0 && ssi_migrate(child, node) == 0 && write(there[1], "", 1) == 1) {
    close(there[1]);
    return child;
  }
  error = child > 0 ? errno : error;
  close(there[1]);
  while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR) {
  }
  return fail(error);
}

static int steer(pid_t pid, bool locked) {
  struct writer what = {.size = 0};
  struct answer answer;
  struct text response;
  put_pid(&what, pid);
  put_number(&what, kSteerLocked, locked);
  return call(kRequestSteer, &what, &answer, &response);
}

SSI_API int ssi_lock(pid_t pid) { return steer(pid, true); }

SSI_API int ssi_unlock(pid_t pid) { return steer(pid, false); }

SSI_API int ssi_events_fd(void) {
  struct writer what = {.size = 0};
  struct answer answer;
  struct text response;
  put_number(&what, kEventsFollow, true);
  int fd = ask(kRequestEvents, &what);
  /* Discard the first response: it is the history, and may not fit `answer`. */
  if (fd >= 0 && receive(fd, &answer, &response) != 0 && errno != EPROTO) {
    return close_and_fail(fd, errno);
  }
  return fd;
}

SSI_API int ssi_next_event(int fd, struct ssi_event *event) {
  struct answer answer;
  struct text response;
  if (receive(fd, &answer, &response) != 0) {
    return -1;
  }
  struct text events = find(response, kResponseEvents).bytes;
  struct text first = find(events, kFirstOfList).bytes;
  uint64_t time = find(first, kEventTime).value;
  memcpy(&event->time, &time, sizeof event->time);
  (void)copy(find(first, kEventNode).bytes, event->node, sizeof event->node);
  (void)copy(find(first, kEventState).bytes, event->state, sizeof event->state);
  (void)copy(find(first, kEventReason).bytes, event->reason,
             sizeof event->reason);
  return first.size > 0 ? 0 : fail(EPROTO);
}

/* NOLINTEND(*UnsafeBufferHandling) */
