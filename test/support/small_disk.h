// Runs code on a small private tmpfs, in new user and mount namespaces, to
// simulate a full or separate disk.
#ifndef SSI_TEST_SUPPORT_SMALL_DISK_H_
#define SSI_TEST_SUPPORT_SMALL_DISK_H_

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <functional>
#include <string>

#include <catch2/catch.hpp>

namespace ssi::test {

// Returns the result of `does`, run in a child in which `directory` is a tmpfs
// with `options`. Needs no privilege.
inline std::string OnSmallDisk(const std::string& directory,
                               const std::string& options,
                               const std::function<std::string()>& does) {
  std::array<int, 2> pipe{};
  REQUIRE(::pipe2(pipe.data(), O_CLOEXEC) == 0);
  const uid_t uid = ::geteuid();
  const gid_t gid = ::getegid();
  pid_t child = ::fork();
  if (child == 0) {
    std::string said = "no mount namespace";
    if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0) {
      std::ofstream("/proc/self/uid_map") << uid << ' ' << uid << " 1";
      std::ofstream("/proc/self/setgroups") << "deny";
      std::ofstream("/proc/self/gid_map") << gid << ' ' << gid << " 1";
      said =
          ::mount("none", directory.c_str(), "tmpfs", 0, options.c_str()) == 0
              ? does()
              : "no tmpfs";
    }
    (void)!::write(pipe[1], said.data(), said.size());
    ::_exit(0);
  }
  ::close(pipe[1]);
  std::string said;
  std::array<char, 4096> buffer{};
  for (ssize_t n = 0;
       (n = ::read(pipe[0], buffer.data(), buffer.size())) > 0;) {
    said.append(buffer.data(), static_cast<std::size_t>(n));
  }
  ::close(pipe[0]);
  ::waitpid(child, nullptr, 0);
  return said;
}

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_SMALL_DISK_H_
