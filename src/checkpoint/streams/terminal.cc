#include "checkpoint/streams/terminal.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

namespace ssi::checkpoint {

Result<Terminal> Terminal::Make(int user, bool keys) {
  UniqueFd master(::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC));
  std::array<char, 64> name{};
  if (!master.valid() || ::grantpt(master.get()) != 0 ||
      ::unlockpt(master.get()) != 0 ||
      ::ptsname_r(master.get(), name.data(), name.size()) != 0) {
    return FailErrno(errno, "create a terminal for the job");
  }
  SSI_ASSIGN(UniqueFd slave, Open(name.data(), O_RDWR | O_NOCTTY));
  termios settings{};
  if (::tcgetattr(user, &settings) == 0) {
    if (!keys) {
      // The user's terminal is not raw and translates line endings itself.
      settings.c_oflag &= ~static_cast<tcflag_t>(OPOST);
    }
    ::tcsetattr(slave.get(), TCSANOW, &settings);
  }
  SSI_ASSIGN(UniqueFd own, Duplicate(user));
  Terminal terminal(std::move(own), keys, std::move(master), std::move(slave));
  terminal.CopySize();
  return terminal;
}

void Terminal::Take() {
  CopySize();
  termios settings{};
  if (!keys_ || saved_ || !InForeground(user_.get()) ||
      ::tcgetattr(user_.get(), &settings) != 0) {
    return;
  }
  saved_ = settings;
  ::cfmakeraw(&settings);
  ::tcsetattr(user_.get(), TCSANOW, &settings);
}

void Terminal::RestoreSettings() {
  if (saved_) {
    ::tcsetattr(user_.get(), TCSANOW, &*saved_);
    saved_.reset();
  }
}

void Terminal::CopySize() const {
  winsize size{};
  if (::ioctl(user_.get(), TIOCGWINSZ, &size) == 0) {
    (void)::ioctl(master_.get(), TIOCSWINSZ, &size);
  }
}

bool Terminal::SetGroup(pid_t group) {
  group_ = group;
  return Suspends(std::exchange(early_, {}));
}

bool Terminal::Suspends(std::string_view input) {
  if (!keys_) {
    return false;
  }
  if (!group_) {
    early_ += input;
    return false;
  }
  termios settings{};  // the master reports the slave's settings
  return *group_ > 0 && ::tcgetattr(master_.get(), &settings) == 0 &&
         (settings.c_lflag & ISIG) != 0 &&
         settings.c_cc[VSUSP] != _POSIX_VDISABLE &&
         input.find(static_cast<char>(settings.c_cc[VSUSP])) != input.npos &&
         ::tcgetpgrp(master_.get()) == *group_;
}

bool InForeground(int fd) {
  pid_t group = ::tcgetpgrp(fd);
  return group < 0 || group == ::getpgrp();
}

}  // namespace ssi::checkpoint
