// System V and POSIX IPC, keyrings and timers against the kernel.
#include <fcntl.h>
#include <linux/keyctl.h>
#include <mqueue.h>
#include <signal.h>
#include <sys/ipc.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "support/skipped.h"
#include "unit/supervisor/round_trip.h"

namespace ssi::supervisor {
namespace {

constexpr std::uint64_t kNull = 0;

struct SemaphoreSet {
  explicit SemaphoreSet(int count)
      : id(::semget(IPC_PRIVATE, count, IPC_CREAT | 0600)) {
    REQUIRE(id >= 0);
  }
  ~SemaphoreSet() { ::semctl(id, 0, IPC_RMID); }
  SemaphoreSet(const SemaphoreSet&) = delete;
  SemaphoreSet& operator=(const SemaphoreSet&) = delete;
  int id;
};

TEST_CASE("semaphores: all values of a set, and no more", "[round]") {
  RoundTrip call;
  for (int count : {1, 3, 1000}) {
    SemaphoreSet set(count);
    auto size = static_cast<std::size_t>(count);
    EdgePage edge;
    std::vector<std::uint16_t> values(size + 4, 0x5555);
    for (std::size_t i = 0; i < size; ++i) {
      values[i] = static_cast<std::uint16_t>(i * 7 % 32768);
    }
    CHECK(call(SYS_semctl, set.id, 0, SETALL, values.data()) == 0);
    CHECK(::semctl(set.id, count - 1, GETVAL) == values[size - 1]);
    std::vector<std::uint16_t> got(size + 4, 0x5555);
    CHECK(call(SYS_semctl, set.id, 0, GETALL, got.data()) == 0);
    CHECK(got == values);
    // As many as there are fit exactly; one byte less does not.
    std::byte* exactly = edge.Last(2 * size);
    std::memcpy(exactly, values.data(), 2 * size);
    CHECK(call(SYS_semctl, set.id, 0, SETALL, exactly) == 0);
    CHECK(call(SYS_semctl, set.id, 0, GETALL, exactly) == 0);
    CHECK(call(SYS_semctl, set.id, 0, GETALL, edge.Last(2 * size - 1)) ==
          -EFAULT);
  }
}

TEST_CASE("semaphores: commands and operations", "[round]") {
  RoundTrip call;
  SemaphoreSet set(2);
  CHECK(call(SYS_semctl, set.id, 1, SETVAL, 5) == 0);
  CHECK(call(SYS_semctl, set.id, 1, GETVAL, 0) == 5);
  CHECK(call(SYS_semctl, set.id, 1, GETPID, 0) == ::getpid());
  semid_ds native{};
  semid_ds forwarded{};
  CHECK(::semctl(set.id, 0, IPC_STAT, &native) == 0);
  CHECK(call(SYS_semctl, set.id, 0, IPC_STAT, &forwarded) == 0);
  CHECK(std::memcmp(&native, &forwarded, sizeof native) == 0);
  forwarded.sem_perm.mode = 0640;
  CHECK(call(SYS_semctl, set.id, 0, IPC_SET, &forwarded) == 0);
  CHECK(::semctl(set.id, 0, IPC_STAT, &native) == 0);
  CHECK((native.sem_perm.mode & 0777) == 0640);
  seminfo info{};
  seminfo native_info{};
  CHECK(RawCall(SYS_semctl, {0, 0, IPC_INFO, Word(&native_info)}) >= 0);
  CHECK(call(SYS_semctl, 0, 0, IPC_INFO, &info) >= 0);
  CHECK(std::memcmp(&info, &native_info, sizeof info) == 0);

  std::array<sembuf, 2> operations{{{0, 1, 0}, {1, -2, IPC_NOWAIT}}};
  CHECK(call(SYS_semop, set.id, operations.data(), 2) == 0);
  CHECK(::semctl(set.id, 1, GETVAL) == 3);
  operations[1].sem_op = -4;
  CHECK(call(SYS_semop, set.id, operations.data(), 2) == -EAGAIN);
  timespec limit{0, 1'000'000};
  operations[1].sem_flg = 0;
  CHECK(call(SYS_semtimedop, set.id, operations.data(), 2, &limit) == -EAGAIN);
  for (std::uint64_t count : {std::uint64_t{0}, std::uint64_t{501},
                              std::uint64_t{1} << 20, ~std::uint64_t{0}}) {
    CallArgs args{Word(set.id), Word(operations.data()), count, 0};
    CHECK(call.Call(SYS_semtimedop, args) == RawCall(SYS_semtimedop, args));
  }
  CHECK(call(SYS_semop, set.id, EdgePage().Bad(), 1) == -EFAULT);
  CHECK(call(SYS_semctl, set.id, 0, 4711, kNull) == -EINVAL);
  CHECK(call(SYS_semctl, set.id, 0, IPC_RMID, kNull) == 0);
}

struct QueuedMessage {
  long type;
  std::array<char, 100> text;
};

TEST_CASE("messages", "[round]") {
  RoundTrip call;
  int id = ::msgget(IPC_PRIVATE, IPC_CREAT | 0600);
  REQUIRE(id >= 0);
  QueuedMessage sent{3, {'o', 'n', 'e'}};
  CHECK(call(SYS_msgsnd, id, &sent, 3, 0) == 0);
  sent.type = 5;
  CHECK(call(SYS_msgsnd, id, &sent, 50, 0) == 0);
  CHECK(call(SYS_msgsnd, id, &sent, 0, 0) == 0);
  sent.type = 0;
  CHECK(call(SYS_msgsnd, id, &sent, 3, 0) == -EINVAL);
  sent.type = 1;
  CHECK(call(SYS_msgsnd, id, &sent, 1 << 30, 0) == -EINVAL);
  CHECK(call(SYS_msgsnd, id, &sent, -1, 0) == -EINVAL);
  EdgePage edge;
  CHECK(call(SYS_msgsnd, id, edge.Bad(), 3, 0) == -EFAULT);

  QueuedMessage got{};
  got.text.fill('.');
  CHECK(call(SYS_msgrcv, id, &got, 2, 0, 0) == -E2BIG);
  CHECK(call(SYS_msgrcv, id, &got, 100, 3, 0) == 3);
  CHECK(got.type == 3);
  CHECK(std::string(got.text.data(), 4) == "one.");
  CHECK(call(SYS_msgrcv, id, &got, 10, 0, MSG_NOERROR) == 10);
  CHECK(got.text[10] == '.');
  // Its length may be anything above.
  CHECK(call(SYS_msgrcv, id, &got, INT64_MAX, 0, 0) == 0);
  CHECK(got.type == 5);
  CHECK(call(SYS_msgrcv, id, &got, -1, 0, 0) == -EINVAL);
  CHECK(call(SYS_msgrcv, id, &got, 100, 0, IPC_NOWAIT) == -ENOMSG);

  msqid_ds native{};
  msqid_ds forwarded{};
  CHECK(::msgctl(id, IPC_STAT, &native) == 0);
  CHECK(call(SYS_msgctl, id, IPC_STAT, &forwarded) == 0);
  CHECK(std::memcmp(&native, &forwarded, sizeof native) == 0);
  forwarded.msg_qbytes = 100;
  CHECK(call(SYS_msgctl, id, IPC_SET, &forwarded) == 0);
  CHECK(call(SYS_msgctl, id, IPC_RMID, kNull) == 0);
  CHECK(call(SYS_msgrcv, id, &got, 100, 0, 0) == -EINVAL);
}

TEST_CASE("shared memory that is not attached", "[round]") {
  RoundTrip call;
  std::int64_t id = call(SYS_shmget, IPC_PRIVATE, 5000, IPC_CREAT | 0600);
  REQUIRE(id >= 0);
  shmid_ds info{};
  CHECK(call(SYS_shmctl, id, IPC_STAT, &info) == 0);
  CHECK(info.shm_segsz == 5000);
  CHECK(info.shm_nattch == 0);
  struct shminfo limits {};
  CHECK(call(SYS_shmctl, 0, IPC_INFO, &limits) >= 0);
  CHECK(limits.shmmin == 1);
  CHECK(call(SYS_shmdt, 4096) == -EINVAL);
  CHECK(call(SYS_shmctl, id, IPC_RMID, kNull) == 0);
}

TEST_CASE("POSIX queues", "[round]") {
  RoundTrip call;
  std::string name = "ssi-round-" + std::to_string(::getpid());
  mq_attr wanted{};
  wanted.mq_maxmsg = 2;
  wanted.mq_msgsize = 20;
  std::int64_t queue = call(SYS_mq_open, name.c_str(),
                            O_RDWR | O_CREAT | O_NONBLOCK, 0600, &wanted);
  if (queue == -ENOSYS || queue == -EACCES) {
    test::MarkSkipped("no POSIX message queues here");
    return;
  }
  REQUIRE(queue >= 0);
  CHECK(call(SYS_mq_timedsend, queue, "hello", 5, 7, kNull) == 0);
  CHECK(call(SYS_mq_timedsend, queue, "hello", 21, 7, kNull) == -EMSGSIZE);
  std::array<char, 30> text{};
  unsigned priority = 0;
  CHECK(call(SYS_mq_timedreceive, queue, text.data(), 19, &priority, kNull) ==
        -EMSGSIZE);
  CHECK(call(SYS_mq_timedreceive, queue, text.data(), 30, &priority, kNull) ==
        5);
  CHECK(std::string(text.data()) == "hello");
  CHECK(priority == 7);
  timespec bad{0, -1};
  CHECK(call(SYS_mq_timedreceive, queue, text.data(), 30, kNull, &bad) ==
        -EINVAL);
  mq_attr got{};
  mq_attr blocking{};
  CHECK(call(SYS_mq_getsetattr, queue, &blocking, &got) == 0);
  CHECK(got.mq_msgsize == 20);
  CHECK(got.mq_flags == O_NONBLOCK);
  sigevent event{};
  event.sigev_notify = SIGEV_NONE;
  event.sigev_value.sival_ptr = text.data();
  CHECK(call(SYS_mq_notify, queue, &event) == 0);
  CHECK(call(SYS_mq_notify, queue, &event) == -EBUSY);
  CHECK(call(SYS_mq_notify, queue, kNull) == 0);
  // What SIGEV_THREAD points to is looked at first, then the descriptor.
  event.sigev_notify = SIGEV_THREAD;
  event.sigev_signo = -1;
  std::array<char, 32> cookie{};
  for (void* value :
       {static_cast<void*>(cookie.data()), static_cast<void*>(nullptr)}) {
    event.sigev_value.sival_ptr = value;
    CallArgs args{Word(queue), Word(&event)};
    CHECK(call.Call(SYS_mq_notify, args) == RawCall(SYS_mq_notify, args));
  }
  CHECK(::close(static_cast<int>(queue)) == 0);
  CHECK(call(SYS_mq_unlink, name.c_str()) == 0);
  CHECK(call(SYS_mq_unlink, name.c_str()) == -ENOENT);
}

TEST_CASE("keys", "[round]") {
  RoundTrip call;
  std::int64_t key = call(SYS_add_key, "user", "ssi-round", "secret", 6,
                          KEY_SPEC_PROCESS_KEYRING);
  if (key < 0) {
    test::MarkSkipped("no keyrings here");
    return;
  }
  std::array<char, 100> text{};
  text.fill('.');
  CHECK(call(SYS_keyctl, KEYCTL_READ, key, text.data(), 100) == 6);
  CHECK(std::string(text.data(), 7) == "secret.");
  // One that is too small is left alone.
  text.fill('.');
  CHECK(call(SYS_keyctl, KEYCTL_READ, key, text.data(), 3) == 6);
  CHECK(text[0] == '.');
  for (int operation :
       {KEYCTL_DESCRIBE, KEYCTL_GET_SECURITY, KEYCTL_CAPABILITIES}) {
    for (std::uint64_t size : {0U, 5U, 90U}) {
      std::array<char, 100> native{};
      native.fill('.');
      text.fill('.');
      bool of_key = operation != KEYCTL_CAPABILITIES;
      auto args = [&](std::array<char, 100>& buffer) {
        return of_key ? CallArgs{Word(operation), Word(key),
                                 Word(buffer.data()), size}
                      : CallArgs{Word(operation), Word(buffer.data()), size};
      };
      INFO("operation " << operation << ", " << size << " bytes");
      CHECK(call.Call(SYS_keyctl, args(text)) ==
            RawCall(SYS_keyctl, args(native)));
      CHECK(text == native);
    }
  }
  CHECK(call(SYS_keyctl, KEYCTL_UPDATE, key, "other", 5) == 0);
  CHECK(call(SYS_keyctl, KEYCTL_SEARCH, KEY_SPEC_PROCESS_KEYRING, "user",
             "ssi-round", 0) == key);
  CHECK(call(SYS_request_key, "user", "ssi-round", kNull, 0) == key);
  CHECK(call(SYS_keyctl, KEYCTL_UNLINK, key, KEY_SPEC_PROCESS_KEYRING) == 0);
  CHECK(call(SYS_keyctl, 4711, 1, 2, 3, 4) == -EOPNOTSUPP);
  EdgePage edge;
  CHECK(call(SYS_add_key, "user", edge.Bad(), kNull, 0, 0) == -EFAULT);
  std::string long_type(40, 'x');
  CHECK(call(SYS_add_key, long_type.c_str(), "x", kNull, 0, 0) == -EINVAL);
  // Secrets of Diffie and Hellman: a bad structure is no worse than natively.
  std::array<std::int32_t, 3> secrets{1, 2, 3};
  std::array<std::uint64_t, 7> derive{Word("sha256"), Word("abc"), 3};
  for (std::uint64_t kdf : {kNull, Word(derive.data()), Word(edge.Bad())}) {
    CallArgs args{KEYCTL_DH_COMPUTE, Word(secrets.data()), Word(text.data()),
                  100, kdf};
    CHECK(call.Call(SYS_keyctl, args) == RawCall(SYS_keyctl, args));
  }
}

TEST_CASE("timers", "[round]") {
  RoundTrip call;
  itimerval hour{{0, 0}, {3600, 0}};
  itimerval old{};
  CHECK(call(SYS_setitimer, ITIMER_REAL, &hour, &old) == 0);
  CHECK(call(SYS_getitimer, ITIMER_REAL, &old) == 0);
  CHECK(old.it_value.tv_sec >= 3599);
  CHECK(call(SYS_alarm, 0) == 3600);
  CHECK(call(SYS_getitimer, 3, &old) == -EINVAL);
  sigevent event{};
  event.sigev_notify = SIGEV_NONE;
  int timer = -1;
  CHECK(call(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer) == 0);
  itimerspec value{{1, 0}, {3600, 0}};
  itimerspec got{};
  CHECK(call(SYS_timer_settime, timer, 0, &value, &got) == 0);
  CHECK(got.it_value.tv_sec == 0);
  CHECK(call(SYS_timer_gettime, timer, &got) == 0);
  CHECK(got.it_interval.tv_sec == 1);
  CHECK(got.it_value.tv_sec >= 3599);
  CHECK(call(SYS_timer_getoverrun, timer) == 0);
  CHECK(call(SYS_timer_delete, timer) == 0);
  CHECK(call(SYS_timer_delete, timer) == -EINVAL);
  EdgePage edge;
  CHECK(call(SYS_timer_create, CLOCK_MONOTONIC, edge.Bad(), &timer) == -EFAULT);
}

}  // namespace
}  // namespace ssi::supervisor
