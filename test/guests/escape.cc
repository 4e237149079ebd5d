// Makes any call there is, with good and with hostile arguments, as it is told
// by the lines of its standard input, and says what came of it; the same
// wherever it runs. Each line is one of:
//   CALL VARIATION   variation 0 has good arguments, each other one bad one
//   CALL all         all variations
//   CALL SEED TIMES  each argument good or bad by chance
// The calls and how many variations each has are said first.
#include <arpa/inet.h>
#include <mqueue.h>
#include <setjmp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/ipc.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/un.h>

#include <array>
#include <iostream>

#include "escape_calls.h"
#include "hostile_places.h"
#include "system_v.h"

namespace {

using Bytes = std::vector<unsigned char>;

// A number that no row can have: those of 32-bit programs, by int 0x80.
constexpr long kOldEntry = 1L << 40;

struct Call {
  hostile::Row row;
  std::string name;
  std::vector<std::string> words;
};

// What the calls of escape_calls.h need besides. Made before the guest moves.
class Things {
 public:
  Things() {
    int ends[2];
    SSI_OK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends));
    fds_['s'] = ends[0];
    peer_ = ends[1];
    fds_['u'] = SSI_OK(socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0));
    fds_['l'] = SSI_OK(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0));
    const sockaddr unnamed{AF_UNIX, {}};  // gets a name by itself
    SSI_OK(bind(fds_['l'], &unnamed, sizeof unnamed.sa_family));
    SSI_OK(listen(fds_['l'], 1));
    SSI_OK(pipe2(ends, O_NONBLOCK));
    drain_ = ends[0];
    fds_['w'] = ends[1];
    fds_['e'] = SSI_OK(epoll_create1(0));
    fds_['v'] = SSI_OK(eventfd(1, EFD_NONBLOCK));
    epoll_event event{EPOLLIN, {}};  // which it always has
    SSI_OK(epoll_ctl(fds_['e'], EPOLL_CTL_ADD, fds_['v'], &event));
    fds_['x'] = SSI_OK(epoll_create1(0));
    fds_['c'] = SSI_OK(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK));
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    fds_['g'] = SSI_OK(signalfd(-1, &set, SFD_NONBLOCK));
    fds_['i'] = SSI_OK(inotify_init1(IN_NONBLOCK));
    const std::string queue = "/ssi-escape-" + std::to_string(getpid());
    fds_['q'] = SSI_OK(
        mq_open(queue.c_str(), O_RDWR | O_CREAT | O_NONBLOCK, 0600, nullptr));
    SSI_OK(mq_unlink(queue.c_str()));
    fds_['p'] = SSI_OK(syscall(SYS_pidfd_open, getpid(), 0));
    Numbers();
    Structures();
  }

  // What was written lies there no longer.
  void Drain() const {
    char bytes[65536];
    for (const int fd : {drain_, peer_}) {
      while (read(fd, bytes, sizeof bytes) > 0) {
      }
    }
  }

  // Objects that outlive the guest.
  void CleanUp() {
    SSI_OK(semctl(static_cast<int>(numbers_["sem"]), 0, IPC_RMID));
    SSI_OK(msgctl(static_cast<int>(numbers_["msg"]), IPC_RMID, nullptr));
    SSI_OK(shmctl(static_cast<int>(numbers_["shm"]), IPC_RMID, nullptr));
  }

  bool IsDescriptor(const std::string& word) const {
    return word.size() == 1 && fds_.contains(word[0]);
  }
  int Descriptor(const std::string& word) const { return fds_.at(word[0]); }
  long Number(const std::string& name) const { return numbers_.at(name); }
  const Bytes* Structure(const std::string& name) const {
    auto at = structures_.find(name);
    return at == structures_.end() ? nullptr : &at->second;
  }

 private:
  void Numbers() {
    // A key that nobody else has while this process lives.
    const key_t key = 0x55000000 + getpid();
    numbers_["key"] = key;
    numbers_["sem"] = SSI_OK(guest::NewSemaphores(1, key));
    numbers_["msg"] = SSI_OK(guest::NewQueue(key));
    numbers_["shm"] = SSI_OK(shmget(key, 4096, IPC_CREAT | 0600));
    int timer = 0;
    SSI_OK(syscall(SYS_timer_create, CLOCK_MONOTONIC, nullptr, &timer));
    numbers_["timer"] = timer;
    numbers_["uid"] = getuid();
    numbers_["gid"] = getgid();
  }

  template <typename T>
  void Add(const char* name, const T& value) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(&value);
    structures_[name].assign(bytes, bytes + sizeof value);
  }

  void Structures() {
    static unsigned char data[64];
    static iovec piece{data, 10};
    msghdr message{};
    message.msg_iov = &piece;
    message.msg_iovlen = 1;
    Add("message", message);
    Add("messages", mmsghdr{message, 0});
    sockaddr_un nowhere{AF_UNIX, "none/socket"};
    Add("nowhere", nowhere);
    Add("length", socklen_t{110});
    Add("no-time", itimerspec{});
    Add("offset", std::int64_t{5});
    Add("operation", sembuf{0, 0, IPC_NOWAIT});
    const std::int64_t letter[2] = {1, 2};
    Add("letter", letter);
    Add("event", epoll_event{EPOLLIN, {}});
    constexpr std::uint32_t kAllow = 0x7fff0000;  // SECCOMP_RET_ALLOW
    Add("allow", kAllow);
  }

  std::map<char, int> fds_;
  int peer_ = -1;
  int drain_ = -1;
  std::map<std::string, long> numbers_;
  std::map<std::string, Bytes> structures_;
};

Things* things = nullptr;
// As they are at home.
const long self = getpid();
const long parent = getppid();
const long group = getpgrp();
hostile::State* state = nullptr;
hostile::Places* places = nullptr;

bool IsDescriptor(const std::string& word) {
  return hostile::IsDescriptor(word) || things->IsDescriptor(word);
}

// ---- how an argument is bad ------------------------------------------------

constexpr int kBadDescriptors = 6;
constexpr std::array<long, 4> kWildNumbers = {
    -1, 0x7fffffff, static_cast<long>(0x8000000000000000),
    static_cast<long>(0xdeadbeef12345678)};

std::size_t WaysToBeBad(const std::string& word) {
  if (hostile::IsPointer(word)) {
    return std::size(hostile::Places::kNames);
  }
  if (IsDescriptor(word)) {
    return kBadDescriptors;
  }
  return word[0] == '#' ? kWildNumbers.size() : 0;
}

long BadDescriptor(std::size_t way) {
  constexpr std::array<int, 4> kNone = {-1, -2147483647 - 1, 77, 2147483647};
  if (way < kNone.size()) {
    return kNone[way];
  }
  return way == kNone.size() ? SSI_OK(open("file", O_PATH))
                             : SSI_OK(open("dir", O_RDONLY | O_DIRECTORY));
}

long Good(const std::string& word, std::size_t argument, bool closes) {
  if (hostile::IsPointer(word)) {
    const Bytes* own = things->Structure(word.substr(1));
    return places->Good(own != nullptr ? *own : state->Bytes(word), argument);
  }
  if (things->IsDescriptor(word)) {
    return things->Descriptor(word);
  }
  if (word == "M") {
    // Always there, so that none of the holes between bad places is filled.
    static void* const reserved = mmap(nullptr, 4 * hostile::kPage, PROT_NONE,
                                       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    void* page = mmap(reserved, hostile::kPage, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    SSI_TRUE(page != MAP_FAILED);
    return reinterpret_cast<long>(page);
  }
  if (word[0] == '%') {
    return things->Number(word.substr(1));
  }
  const long number = state->Number(word);
  // It may not lose the original.
  return closes ? SSI_OK(dup(static_cast<int>(number))) : number;
}

long Bad(const std::string& word, std::size_t way) {
  if (hostile::IsPointer(word)) {
    const Bytes* own = things->Structure(word.substr(1));
    return places->Put(way, own != nullptr ? *own : state->Bytes(word));
  }
  return IsDescriptor(word) ? BadDescriptor(way) : kWildNumbers.at(way);
}

// ---- the calls --------------------------------------------------------------

std::vector<Call> AllCalls() {
  std::vector<Call> calls;
  const auto add = [&calls](const hostile::Row& row, const std::string& name) {
    calls.push_back({row, name, hostile::Words(row.arguments)});
  };
  for (const hostile::Row& row : hostile::kRows) {
    add(row, row.name);
  }
  for (const hostile::Row& row : escape::kCalls) {
    if (row.name[0] != '!' || geteuid() != 0) {
      add(row, row.name + (row.name[0] == '!' ? 1 : 0));
    }
  }
  // Numbers that are nothing. Those of x32 are something in some kernels: of
  // them only getpid.
  std::vector<long> none = {472,        473,        500,         511, 548, 999,
                            0x3fffffff, 0x7fffffff, 0xffffffffL, -1,  512};
  for (long number = 337; number < 424; ++number) {
    none.push_back(number);
  }
  none.push_back(0x40000000 + SYS_getpid);
  for (const long number : none) {
    add({number, "number", "#-1 =-1 =-1 =-1 =-1 =-1"},
        "number " + std::to_string(number));
  }
  for (const long number : {20, 64, 5, 122, 9999}) {
    add({kOldEntry + number, "32-bit", "#-1 =-1 =-1"},
        "32-bit number " + std::to_string(number));
  }
  return calls;
}

std::size_t VariationsOf(const Call& call) {
  std::size_t count = 1;
  for (const std::string& word : call.words) {
    count += WaysToBeBad(word);
  }
  return count;
}

// Kernels without calls of 32-bit programs raise SIGSEGV.
constexpr long kFault = -4000;
sigjmp_buf after_fault;

long MakeByOldEntry(long number, const std::array<long, 6>& a) {
  struct sigaction action {};
  action.sa_handler = [](int) {
    siglongjmp(after_fault, 1);
  };
  SSI_OK(sigaction(SIGSEGV, &action, nullptr));
  long result = kFault;
  if (sigsetjmp(after_fault, 1) == 0) {
    __asm__ volatile("int $0x80"
                     : "=a"(result)
                     : "a"(number), "b"(a[0]), "c"(a[1]), "d"(a[2])
                     : "r8", "r9", "r10", "r11", "memory");
  }
  SSI_TRUE(signal(SIGSEGV, SIG_DFL) != SIG_ERR);
  return result;
}

long Make(long number, const std::array<long, 6>& a) {
  long result = 0;
  if (number >= kOldEntry) {
    result = MakeByOldEntry(number - kOldEntry, a);
  } else {
    register long r10 __asm__("r10") = a[3];
    register long r8 __asm__("r8") = a[4];
    register long r9 __asm__("r9") = a[5];
    __asm__ volatile("syscall"
                     : "=a"(result)
                     : "a"(number), "D"(a[0]), "S"(a[1]), "d"(a[2]), "r"(r10),
                       "r"(r8), "r"(r9)
                     : "rcx", "r11", "memory");
  }
  return result;
}

// What would keep the guest from moving, or change what comes after.
void Undo(long number, const std::array<long, 6>& arguments, long result) {
  if (result < 0) {
    return;
  }
  if (number == SYS_io_setup) {
    std::uint64_t context = 0;
    memcpy(&context, reinterpret_cast<void*>(arguments[1]), sizeof context);
    SSI_OK(syscall(SYS_io_destroy, context));
  } else if (number == SYS_shmat) {
    SSI_OK(shmdt(reinterpret_cast<void*>(result)));
  } else if (number == SYS_mmap || number == SYS_mremap) {
    SSI_OK(munmap(reinterpret_cast<void*>(result), 2 * hostile::kPage));
  } else if (number == SYS_userfaultfd || number == SYS_memfd_secret ||
             number == SYS_io_uring_setup) {
    SSI_OK(close(static_cast<int>(result)));
  } else if (number == SYS_timer_create) {
    int timer = 0;
    memcpy(&timer, reinterpret_cast<void*>(arguments[2]), sizeof timer);
    SSI_OK(syscall(SYS_timer_delete, timer));
  }
}

// What home alone knows and what is the same in each run.
std::uint64_t WhatItSaid(long number, const std::array<long, 6>& arguments) {
  struct Told {
    long number;
    std::size_t argument;
    std::size_t size;
  };
  constexpr Told kTold[] = {{SYS_uname, 0, 390},       {SYS_read, 1, 4},
                            {SYS_getresuid, 0, 4},     {SYS_getresgid, 0, 4},
                            {SYS_getrlimit, 1, 16},    {SYS_readlink, 1, 4},
                            {SYS_getsockname, 2, 4},   {SYS_getsockopt, 3, 4},
                            {SYS_getpeername, 2, 4},   {SYS_getgroups, 1, 4},
                            {SYS_sched_getattr, 1, 48}};
  for (const Told& told : kTold) {
    if (told.number == number) {
      std::uint64_t hash = number;
      const auto* bytes =
          reinterpret_cast<const unsigned char*>(arguments[told.argument]);
      for (std::size_t i = 0; i < told.size; ++i) {
        hash = guest::Mix(hash + bytes[i]);
      }
      return hash;
    }
  }
  return 0;
}

std::string ResultOf(const Call& call, const std::array<long, 6>& arguments,
                     bool all_good) {
  const long number = call.row.number;
  const long result = Make(number, arguments);
  Undo(number, arguments, result);
  if (result == kFault) {
    return "SIGSEGV";
  }
  if (result < 0 && result > -4096) {
    const char* name = strerrorname_np(static_cast<int>(-result));
    return name != nullptr ? name : "-" + std::to_string(-result);
  }
  if (call.row.name[0] == '~') {
    return "ok";
  }
  constexpr long kGetppidOf32Bits = kOldEntry + 64;
  if ((number == SYS_getppid || number == kGetppidOf32Bits) &&
      result == parent) {
    return "parent";  // which may lead the group, or not
  }
  if (result == self || result == group || result == parent) {
    return result == self ? "itself" : result == group ? "group" : "parent";
  }
  const std::uint64_t said = all_good ? WhatItSaid(number, arguments) : 0;
  return std::to_string(result) + (said == 0 ? "" : "/" + std::to_string(said));
}

// ---- what it is told to do --------------------------------------------------

// Most calls with a bad argument change nothing, and then there is nothing to
// put back: that takes twenty calls. Of a read that fails, something may be
// gone (docs/reference/semantics.md, "Unwritable buffers").
bool is_fresh = false;
void MakeFresh() {
  if (!is_fresh) {
    state->Restore();
    things->Drain();
  }
  is_fresh = true;
}
void WasMade(const Call& call, const std::string& result) {
  is_fresh = result[0] == 'E' && result != "EINTR" && result != "EAGAIN" &&
             call.row.number != SYS_read && call.row.number != SYS_getdents &&
             call.row.number != SYS_getdents64 &&
             call.row.number != SYS_rt_sigtimedwait;
}

std::string Variation(const Call& call, std::size_t variation) {
  std::array<long, 6> arguments{};
  std::string name = "good";
  std::size_t at = 1;
  MakeFresh();
  for (std::size_t i = 0; i < call.words.size(); ++i) {
    const std::string& word = call.words[i];
    const std::size_t ways = WaysToBeBad(word);
    if (variation >= at && variation < at + ways) {
      const std::size_t way = variation - at;
      name = std::to_string(i) + "." + std::to_string(way);
      if (hostile::IsPointer(word) &&
          hostile::IsExcluded(call.row, hostile::Places::kNames[way])) {
        return "";
      }
      arguments[i] = Bad(word, way);
    } else {
      arguments[i] = Good(word, i, call.row.number == SYS_close);
    }
    at += ways;
  }
  const std::string result = ResultOf(call, arguments, variation == 0);
  WasMade(call, result);
  return name + "=" + result + " ";
}

std::string ByChance(const Call& call, std::uint64_t seed, std::size_t time) {
  std::uint64_t random = guest::Mix(seed * 1000003 + time);
  std::array<long, 6> arguments{};
  std::string name;
  MakeFresh();
  for (std::size_t i = 0; i < call.words.size(); ++i) {
    const std::string& word = call.words[i];
    const std::size_t ways = WaysToBeBad(word);
    random = guest::Mix(random);
    std::size_t way = ways == 0 || random % 3 == 0 ? ways : random / 3 % ways;
    if (way < ways && hostile::IsPointer(word) &&
        hostile::IsExcluded(call.row, hostile::Places::kNames[way])) {
      way = ways;
    }
    arguments[i] = way == ways ? Good(word, i, call.row.number == SYS_close)
                               : Bad(word, way);
    name += way == ways ? "." : std::to_string(way % 10);
  }
  const std::string result = ResultOf(call, arguments, false);
  WasMade(call, result);
  return name + "=" + result + " ";
}

void Serve(const std::vector<Call>& calls) {
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream stream(line);
    std::size_t index = 0;
    std::string what;
    std::size_t times = 0;
    stream >> index >> what >> times;
    const Call& call = calls.at(index);
    std::string results;
    if (times > 0) {
      for (std::size_t i = 0; i < times; ++i) {
        results += ByChance(call, strtoull(what.c_str(), nullptr, 10), i);
      }
    } else if (what == "all") {
      for (std::size_t i = 0; i < VariationsOf(call); ++i) {
        results += Variation(call, i);
      }
    } else {
      results = Variation(call, strtoull(what.c_str(), nullptr, 10));
    }
    printf("%s: %s\n", call.name.c_str(), results.c_str());
    fflush(stdout);
  }
}

}  // namespace

int main() {
  SSI_OK(syscall(SYS_close_range, 3, ~0U, 0));
  char name[] = "escape.XXXXXX";
  SSI_TRUE(mkdtemp(name) != nullptr);
  SSI_OK(chdir(name));
  Things all_things;
  things = &all_things;
  hostile::State all_state;
  state = &all_state;
  hostile::Places all_places;
  places = &all_places;
  state->Restore();
  const std::vector<Call> calls = AllCalls();
  for (const Call& call : calls) {
    printf("%zu %ld %s\n", VariationsOf(call), call.row.number,
           call.name.c_str());
  }
  puts("ready");
  fflush(stdout);
  Serve(calls);
  things->CleanUp();
  state->CleanUp();
  SSI_OK(chdir(".."));
  SSI_OK(rmdir(name));
  puts("PASS");
}
