// Semaphores and messages between processes. Argument: SECONDS.
#include <sys/ipc.h>
#include <sys/msg.h>
#include <sys/sem.h>

#include "guest.h"
#include "system_v.h"

namespace {

void Semaphores() {
  const int id = SSI_OK(guest::NewSemaphores(2));
  // A child posts the semaphore that the guest waits for. Its SEM_UNDO
  // operations are reverted at its exit.
  const pid_t child = guest::Fork([id] {
    guest::Pace();
    sembuf give[] = {{0, 1, 0}, {1, 1, SEM_UNDO}};
    SSI_OK(semop(id, give, 2));
  });
  sembuf take{0, -1, 0};
  SSI_OK(semop(id, &take, 1));
  SSI_EQ(guest::Reap(child), 0);
  SSI_EQ(semctl(id, 0, GETVAL), 0);
  SSI_EQ(semctl(id, 1, GETVAL), 0);
  SSI_OK(semctl(id, 0, IPC_RMID));
}

void Messages() {
  struct Message {
    long type;
    char text[100];
  } message{};
  const int id = SSI_OK(guest::NewQueue());
  const pid_t child = guest::Fork([id] {
    guest::Pace();
    const Message sent{7, "from the child"};
    SSI_OK(msgsnd(id, &sent, 15, 0));
  });
  SSI_EQ(msgrcv(id, &message, 100, 7, 0), 15);
  SSI_EQ(strcmp(message.text, "from the child"), 0);
  SSI_EQ(guest::Reap(child), 0);
  SSI_OK(msgctl(id, IPC_RMID, nullptr));
}

}  // namespace

int main(int argc, char** argv) {
  return guest::Run(guest::Seconds(argc, argv),
                    {{"semaphores", Semaphores}, {"messages", Messages}});
}
