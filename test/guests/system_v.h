// Creates System V objects and uses them once, which tells the kernel whose
// they are. An unused one would prevent the checkpoints of concurrent tests;
// see system-v-owner in test/known-failures.
#ifndef SSI_TEST_GUESTS_SYSTEM_V_H_
#define SSI_TEST_GUESTS_SYSTEM_V_H_

#include <sys/msg.h>
#include <sys/sem.h>

namespace guest {

inline int NewQueue(key_t key = IPC_PRIVATE) {
  const int id = msgget(key, IPC_CREAT | 0600);
  long type = 1;
  return id < 0 || msgsnd(id, &type, 0, 0) != 0 ||
                 msgrcv(id, &type, 0, 0, 0) != 0
             ? -1
             : id;
}

inline int NewSemaphores(int count, key_t key = IPC_PRIVATE) {
  const int id = semget(key, count, IPC_CREAT | 0600);
  sembuf is_zero{0, 0, IPC_NOWAIT};
  return id < 0 || semop(id, &is_zero, 1) != 0 ? -1 : id;
}

}  // namespace guest

#endif  // SSI_TEST_GUESTS_SYSTEM_V_H_
