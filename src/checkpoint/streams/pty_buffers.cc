#include "checkpoint/streams/pty_buffers.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/unique_fd.h"
#include "checkpoint/processes/held_process.h"
#include "checkpoint/processes/process_facts.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/stat_fields.h"

namespace ssi::checkpoint {

namespace {

// The master side of one of the job's terminals.
struct Master {
  UniqueFd fd;  // shares its status flags with the job's fd

  static Result<Master> Of(HostPid pid, int target_fd) {
    SSI_ASSIGN(UniqueFd fd, CopyFdOfStopped(pid, target_fd));
    return Master{std::move(fd)};
  }
  [[nodiscard]] int Index() const {
    int index = -1;
    return ::ioctl(fd.get(), TIOCGPTN, &index) == 0 ? index : -1;
  }
  // Whether all slave fds have been closed.
  [[nodiscard]] bool HungUp() const {
    pollfd end{fd.get(), 0, 0};
    return ::poll(&end, 1, 0) > 0 && (end.revents & POLLHUP) != 0;
  }
  [[nodiscard]] Result<UniqueFd> OpenSlave() const {
    UniqueFd slave(::ioctl(fd.get(), TIOCGPTPEER,
                           O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC));
    return slave.valid() ? Result<UniqueFd>(std::move(slave))
                         : FailErrno(errno, "open a terminal of the job");
  }
};

std::string ReadWaiting(int fd) {
  std::string text;
  std::array<char, 4096> buffer;
  for (ssize_t n = 0; (n = ::read(fd, buffer.data(), buffer.size())) > 0;) {
    text.append(buffer.data(), static_cast<std::size_t>(n));
  }
  return text;
}

// Drains the output that programs have written to the terminal.
std::string TakeOutput(const Master& master) {
  const int flags = ::fcntl(master.fd.get(), F_GETFL);
  int packets = 0;  // packet mode adds a byte (ioctl_tty(2), TIOCPKT)
  (void)::ioctl(master.fd.get(), TIOCGPKT, &packets);
  const int none = 0;
  (void)::ioctl(master.fd.get(), TIOCPKT, &none);
  ::fcntl(master.fd.get(), F_SETFL, flags | O_NONBLOCK);
  std::string text = ReadWaiting(master.fd.get());
  ::fcntl(master.fd.get(), F_SETFL, flags);
  (void)::ioctl(master.fd.get(), TIOCPKT, &packets);
  return text;
}

// Drains the pending input, including an incomplete line.
std::string TakeInput(const UniqueFd& slave) {
  termios settings{};
  if (::tcgetattr(slave.get(), &settings) != 0) {
    return "";
  }
  termios bytes = settings;
  bytes.c_lflag &= ~static_cast<tcflag_t>(ICANON);
  bytes.c_cc[VMIN] = 1;
  bytes.c_cc[VTIME] = 0;
  ::tcsetattr(slave.get(), TCSANOW, &bytes);
  std::string text = ReadWaiting(slave.get());
  ::tcsetattr(slave.get(), TCSANOW, &settings);
  return text;
}

Status WriteTo(int fd, std::string_view text) {
  constexpr int kLimitMs = 1000;  // the data did fit before
  while (!text.empty()) {
    const ssize_t n = ::write(fd, text.data(), text.size());
    pollfd room{fd, POLLOUT, 0};
    if (n < 0 && (errno != EAGAIN || ::poll(&room, 1, kLimitMs) <= 0)) {
      return FailErrno(errno, "restore pending data in a terminal of the job");
    }
    text.remove_prefix(n < 0 ? 0 : static_cast<std::size_t>(n));
  }
  return {};
}

// Writes with input processing and echo disabled.
Status GiveInput(const Master& master, const UniqueFd& slave,
                 const std::string& text) {
  termios settings{};
  if (text.empty() || ::tcgetattr(slave.get(), &settings) != 0) {
    return {};
  }
  termios plain = settings;
  plain.c_iflag = 0;
  plain.c_lflag &= ICANON;
  if ((settings.c_lflag & ICANON) != 0) {
    std::fill(std::begin(plain.c_cc), std::end(plain.c_cc), _POSIX_VDISABLE);
  }
  ::tcsetattr(slave.get(), TCSANOW, &plain);
  const Status written = WriteTo(master.fd.get(), text);
  // The kernel delivers the input asynchronously, in one batch.
  pollfd there{slave.get(), POLLIN, 0};
  constexpr int kLimitMs = 1000;
  ::poll(&there, 1, text.find('\n') == std::string::npos ? 0 : kLimitMs);
  ::tcsetattr(slave.get(), TCSANOW, &settings);
  return written;
}

Status GiveOutput(const UniqueFd& slave, const std::string& text) {
  termios settings{};
  if (text.empty() || ::tcgetattr(slave.get(), &settings) != 0) {
    return {};
  }
  termios plain = settings;
  plain.c_oflag = 0;
  ::tcsetattr(slave.get(), TCSANOW, &plain);
  const Status written = WriteTo(slave.get(), text);
  ::tcsetattr(slave.get(), TCSANOW, &settings);
  return written;
}

constexpr unsigned kSlaveMajor = 136;

struct TerminalEnd {
  HostPid pid{};
  int fd = -1;
};

// The terminals in this process's namespaces.
struct Terminals {
  std::map<int, TerminalEnd> masters;   // by pty index
  std::set<int> slaves;                 // indexes of open slaves
  std::vector<TerminalEnd> by_session;  // fds opened as /dev/tty
};

Terminals FindTerminals(std::span<const HostPid> processes) {
  const dev_t master_device = ::makedev(5, 2);
  const dev_t session_device = ::makedev(5, 0);
  struct stat directory {};
  std::error_code error;
  const std::filesystem::directory_iterator all("/dev/pts", error);
  const bool any = std::any_of(begin(all), end(all), [](const auto& entry) {
    return entry.path().filename() != "ptmx";
  });
  Terminals found;
  if (::stat("/dev/pts", &directory) != 0) {
    return found;
  }
  for (HostPid pid : processes) {
    constexpr std::size_t kTerminal = 7;  // tty_nr
    auto stat = StatFields::ReadThread(pid);
    if (!any && (!stat || stat->Number(kTerminal) == 0)) {
      continue;
    }
    auto files = ReadOpenFiles(pid);
    for (const auto& file : files.value_or(std::vector<OpenFile>())) {
      if (!S_ISCHR(file.mode)) {
        continue;
      }
      const bool own = file.file_system == directory.st_dev;
      if (own && ::major(file.device) == kSlaveMajor) {
        found.slaves.insert(static_cast<int>(::minor(file.device)));
      } else if (own && file.device == master_device) {
        if (auto master = Master::Of(pid, file.fd)) {
          found.masters.try_emplace(master->Index(), TerminalEnd{pid, file.fd});
        }
      } else if (file.device == session_device) {
        found.by_session.push_back({pid, file.fd});
      }
    }
  }
  return found;
}

// Maps session ids to the paths of their controlling terminals.
std::map<pid_t, std::string> SessionsOf(const Terminals& terminals) {
  std::map<pid_t, std::string> names;
  for (const auto& [index, at] : terminals.masters) {
    auto master = Master::Of(at.pid, at.fd);
    pid_t session = 0;
    if (master && ::ioctl(master->fd.get(), TIOCGSID, &session) == 0) {
      names.emplace(session, fmt::format("/dev/pts/{}", index));
    }
  }
  return names;
}

// Opens `name` in the process and dups it over the fd.
Status OpenInstead(const TerminalEnd& at, const std::string& name) {
  const FdInfo info = FdInfo::Read(at.pid, at.fd);
  if (!info.IsOpen()) {
    return FailErrno(EBADF, "{}", FdPath(at.pid, at.fd));
  }
  const int flags = info.flags;
  SSI_ASSIGN(auto process, HeldProcess::Hold(at.pid));
  SSI_ASSIGN(int fd, process->Open(name, flags | O_NOCTTY));
  SSI_TRY(process->calls().MustCall(
      "dup3", SYS_dup3,
      {static_cast<std::uint64_t>(fd), static_cast<std::uint64_t>(at.fd),
       static_cast<std::uint64_t>(flags & O_CLOEXEC)}));
  return process->Close(fd);
}

// The terminal that the job started with is /dev/console (job_namespaces.h), if
// that mount succeeded.
void OpenByNames(const Terminals& terminals) {
  constexpr const char* kGiven = "/dev/console";
  struct stat given {};
  const bool has_given =
      ::stat(kGiven, &given) == 0 && ::major(given.st_rdev) == kSlaveMajor;
  const auto names = SessionsOf(terminals);
  for (const auto& at : terminals.by_session) {
    auto name = names.find(::getsid(Raw(at.pid)));
    if (name != names.end() || has_given) {
      // If this fails, CRIU reports the problem.
      (void)OpenInstead(at, name != names.end() ? name->second : kGiven);
    }
  }
}

TerminalText TakeText(const Master& master, bool has_slave) {
  TerminalText text;
  text.set_output(TakeOutput(master));
  text.set_hung_up(master.HungUp());
  // Opening and closing a slave that was never open would cause a hangup.
  if (has_slave) {
    if (auto slave = master.OpenSlave()) {
      text.set_input(TakeInput(*slave));
    }
  }
  return text;
}

Status GiveText(const TerminalText& text) {
  SSI_ASSIGN(Master master, Master::Of(HostPid{text.pid()}, text.fd()));
  if (text.output().empty() && text.input().empty() &&
      text.hung_up() == master.HungUp()) {
    return {};
  }
  SSI_ASSIGN(UniqueFd slave, master.OpenSlave());
  SSI_TRY(GiveOutput(slave, text.output()));
  return GiveInput(master, slave, text.input());
}

}  // namespace

void SavePtyBuffers(std::span<const HostPid> processes, Manifest& manifest) {
  manifest.clear_terminals();
  const Terminals terminals = FindTerminals(processes);
  OpenByNames(terminals);
  for (const auto& [index, at] : terminals.masters) {
    if (auto master = Master::Of(at.pid, at.fd)) {
      TerminalText& text = *manifest.add_terminals();
      text = TakeText(*master, terminals.slaves.contains(index));
      text.set_pid(Raw(at.pid));
      text.set_fd(at.fd);
    }
  }
}

Status RestorePtyBuffers(const Manifest& manifest) {
  Status status;
  for (const auto& text : manifest.terminals()) {
    if (auto given = GiveText(text); status && !given) {
      status = given;
    }
  }
  return status;
}

}  // namespace ssi::checkpoint
