#include "job/startup/handover.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string>
#include <vector>

#include "base/unique_fd.h"

namespace ssi {

namespace {

constexpr const char* kVariable = "SSI_HANDOVER";

void SetInherited(const Handover& handover, int file, bool inherited) {
  for (int fd : {handover.front_socket, handover.daemon, file}) {
    if (fd >= 0) {
      ::fcntl(fd, F_SETFD, inherited ? 0 : FD_CLOEXEC);
    }
  }
}

}  // namespace

Error HandOver(const Handover& handover, int program, char** arguments) {
  auto file = MakeMemFd("handover");
  auto written = file ? WriteAll(file->get(), &handover, sizeof handover)
                      : std::unexpected(file.error());
  if (!written) {
    return written.error();
  }
  std::string variable = fmt::format("{}={}", kVariable, file->get());
  // Put it first, so that getenv(3) prefers it to a user's variable.
  std::vector<char*> environment = {variable.data()};
  for (char** at = environ; *at != nullptr; ++at) {
    environment.push_back(*at);
  }
  environment.push_back(nullptr);
  SetInherited(handover, file->get(), true);
  (void)::syscall(SYS_execveat, program, "", arguments, environment.data(),
                  AT_EMPTY_PATH);
  const int error = errno;
  SetInherited(handover, file->get(), false);
  return SystemError(error, "execute ssi-job");
}

std::optional<Handover> TakeHandover() {
  const char* number = std::getenv(kVariable);
  const int fd = number == nullptr ? -1 : std::atoi(number);
  if (fd <= STDERR_FILENO) {
    return std::nullopt;
  }
  const UniqueFd file(fd);
  ::unsetenv(kVariable);
  Handover handover;
  if (::pread(file.get(), &handover, sizeof handover, 0) != sizeof handover) {
    return std::nullopt;
  }
  SetInherited(handover, file.get(), false);
  return handover;
}

}  // namespace ssi
