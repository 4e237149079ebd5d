/* Public C API that lets programs in an ssi job query and control where they
   run; see ssi(3). Talks to the home node's ssid over its Unix socket. All
   calls are thread-safe and work both at home and on a remote node. */
#ifndef SSI_H_
#define SSI_H_

#include <stddef.h>
#include <sys/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Each returns 0, or -1 with errno:
     ECONNREFUSED  no ssid runs on the home node
     ESRCH         the process is not in a job of this node
     ENOENT        the cluster has no such node
     EBUSY         the process cannot migrate now; see `ssictl why PID`
   and others, see ssi(3).
   `pid` 0 is the calling process. */

/* Stores the name of the node that the process runs on in `node`. Fails with
   ERANGE if `size` is too small. */
int ssi_where(pid_t pid, char* node, size_t size);

/* Migrates the process to `node`, or home if `node` is NULL, and waits for it
   to arrive. The process then stays there until ssi_unlock. */
int ssi_migrate(pid_t pid, const char* node);

/* Like fork(2), but the child continues on `node`. Returns once it has arrived.
   If the migration fails, reaps the child and returns -1 with errno. */
pid_t ssi_rfork(const char* node);

/* Like execve(2), but the program starts on `node`. Returns only on failure. */
int ssi_rexec(const char* node, const char* path, char* const argv[],
              char* const envp[]);

/* A locked process stays on its node. The balancer may migrate an unlocked
   one. */
int ssi_lock(pid_t pid);
int ssi_unlock(pid_t pid);

/* A node has changed its state. */
struct ssi_event {  /* NOLINT(readability-identifier-naming): C */
  double time;      /* seconds since 1970 */
  char node[256];   /* its name */
  char state[32];   /* "up", "leaving", "down", ... */
  char reason[128]; /* human-readable */
};

/* Returns an fd, suitable for poll(2), that becomes readable on each new event.
   The caller closes it. */
int ssi_events_fd(void);

/* Waits for the next event on `fd`. Fails with ECONNRESET if ssid has
   exited. */
int ssi_next_event(int fd, struct ssi_event* event);

#ifdef __cplusplus
}
#endif

#endif /* SSI_H_ */
