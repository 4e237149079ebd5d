// Races a file at home against an announcement in the directory "shared".
// Usage: side_channels ROLE ACCESS CHANNEL MESSENGER OPENS
//   ROLE       guest | peer, which stays at home
//   ACCESS     what the guest does with the file: write | read | map
//   CHANNEL    data | name | mapping
//   MESSENGER  who uses the channel for the guest: self | thread | child
//   OPENS      early | late: before or after the migration
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <sys/stat.h>

#include <array>
#include <string>

#include "staged.h"

namespace {

constexpr long kMaxSteps = 40;

long Load(int fd) {
  long value = 0;
  SSI_EQ(pread(fd, &value, sizeof value, 0), sizeof value);
  return value;
}

void Store(int fd, long value) {
  SSI_EQ(pwrite(fd, &value, sizeof value, 0), sizeof value);
}

int OpenFile(long step, int flags) {
  const std::string name = "file" + std::to_string(step);
  return SSI_OK(open(name.c_str(), flags | O_CLOEXEC, 0600));
}

// Carries a growing number in one direction.
struct Channel {
  void Open() {
    const std::string path = kind == "name" ? "shared" : "shared/" + name;
    fd = SSI_OK(open(path.c_str(),
                     (kind == "name" ? O_DIRECTORY : O_RDWR) | O_CLOEXEC));
    if (kind == "mapping") {
      word = guest::MapOrFail<volatile long>(
          sizeof(long), PROT_READ | PROT_WRITE, MAP_SHARED, fd);
    }
  }
  void Tell(long step) const {
    if (kind == "name") {
      SSI_OK(mkdirat(fd, (name + std::to_string(step)).c_str(), 0700));
    } else if (kind == "data") {
      Store(fd, step);
    } else {
      *word = step;
    }
  }
  [[nodiscard]] bool Has(long step) const {
    struct stat info {};
    if (kind == "name") {
      return fstatat(fd, (name + std::to_string(step)).c_str(), &info, 0) == 0;
    }
    return (kind == "data" ? Load(fd) : *word) >= step;
  }
  void Await(long step) const {
    while (!Has(step)) {
      usleep(100);
    }
  }

  std::string kind;
  std::string name;
  int fd = -1;
  volatile long* word = nullptr;
};

class Race {
 public:
  explicit Race(char** argv)
      : access_(argv[2]),
        messenger_(argv[4]),
        opens_(argv[5]),
        to_peer_{argv[3], "to-peer"},
        to_guest_{argv[3], "to-guest"} {}

  void RunPeer() {
    OpenChannels();
    for (long step = 1; step <= steps_; ++step) {
      to_peer_.Await(step);
      const int fd =
          access_ == "write" ? OpenFile(0, O_RDONLY) : OpenFile(step, O_WRONLY);
      if (access_ != "write") {
        Store(fd, step);
      } else if (Load(fd) != step) {
        printf("write %ld was overtaken\n", step);
      }
      close(fd);
      to_guest_.Tell(step);
    }
  }

  void RunGuest() {
    Prepare();
    guest::Stage("ready");
    StartMessenger();
    if (opens_ == "late") {
      OpenAll();
    }
    for (long step = 1; step <= steps_; ++step) {
      Step(step);
    }
    wait(nullptr);
    guest::Stage("done");
  }

 private:
  struct Mailbox {
    volatile long asked = 0;
    volatile long answered = 0;
  };

  void OpenChannels() {
    to_peer_.Open();
    to_guest_.Open();
  }
  void OpenAll() {
    if (messenger_ != "child") {
      OpenChannels();
    }
    for (long step = 0; step <= (access_ == "write" ? 0 : steps_); ++step) {
      files_.at(step) = OpenFile(step, step == 0 ? O_WRONLY : O_RDONLY);
    }
  }
  void Prepare() {
    for (long step = 0; step <= steps_; ++step) {
      const int fd = OpenFile(step, O_WRONLY | O_CREAT);
      SSI_OK(ftruncate(fd, 128 << 10));
      close(fd);
    }
    if (messenger_ == "child") {
      mailbox_ = guest::MapShared<Mailbox>();
    }
    if (opens_ == "early") {
      OpenAll();
    }
  }

  static void* Relay(void* argument) {
    const Race& race = *static_cast<Race*>(argument);
    for (long step = 1; step <= race.steps_; ++step) {
      while (race.mailbox_->asked < step) {
        sched_yield();
      }
      race.to_peer_.Tell(step);
      race.to_guest_.Await(step);
      race.mailbox_->answered = step;
    }
    return nullptr;
  }
  void StartMessenger() {
    pthread_t thread{};
    if (messenger_ == "thread") {
      SSI_EQ(pthread_create(&thread, nullptr, Relay, this), 0);
    } else if (messenger_ == "child" && SSI_OK(fork()) == 0) {
      OpenChannels();
      Relay(this);
      _exit(0);
    }
  }
  // Lets the peer take its turn.
  void Exchange(long step) const {
    if (messenger_ == "self") {
      to_peer_.Tell(step);
      to_guest_.Await(step);
      return;
    }
    mailbox_->asked = step;
    while (mailbox_->answered < step) {
      sched_yield();
    }
  }

  void Step(long step) const {
    const int fd = files_.at(step);
    if (access_ == "write") {
      Store(files_[0], -1);
      Store(files_[0], step);
      Exchange(step);
    } else if (access_ == "read") {
      SSI_EQ(Load(fd), 0);
      Exchange(step);
      SSI_EQ(Load(fd), step);
    } else {
      for (int i = 0; i < 100; ++i) {  // lookups reach the fast path
        SSI_EQ(to_guest_.Has(step), false);
      }
      const auto* word = guest::MapOrFail<volatile long>(
          sizeof(long), PROT_READ, MAP_PRIVATE, fd);
      SSI_EQ(*word, 0);
      Exchange(step);
      SSI_EQ(*word, step);
    }
  }

  std::string access_;
  std::string messenger_;
  std::string opens_;
  Channel to_peer_;
  Channel to_guest_;
  long steps_ = access_ == "map" ? 1 : kMaxSteps;
  std::array<int, kMaxSteps + 1> files_{};
  Mailbox private_mailbox_;
  Mailbox* mailbox_ = &private_mailbox_;
};

}  // namespace

int main(int, char** argv) {
  static Race race(argv);
  strcmp(argv[1], "peer") == 0 ? race.RunPeer() : race.RunGuest();
}
