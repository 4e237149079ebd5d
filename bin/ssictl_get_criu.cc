#include "ssictl_get_criu.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <string>

#include "base/result.h"
#include "base/unique_fd.h"
#include "ssictl_ask.h"

extern "C" {
// Defined in ssictl_get_criu_blob.S.
extern const char ssi_get_criu[];      // NOLINT: assembler names
extern const char ssi_get_criu_end[];  // NOLINT
}

namespace ssi {

namespace {

// Executes the script. Returns only on failure.
Status ExecGetCriu(bool where) {
  SSI_ASSIGN(UniqueFd script, MakeMemFd("get-criu"));
  SSI_TRY(WriteAll(script.get(), static_cast<const char*>(ssi_get_criu),
                   static_cast<std::size_t>(ssi_get_criu_end - ssi_get_criu)));
  ::fcntl(script.get(), F_SETFD, 0);
  const std::string name = fmt::format("/proc/self/fd/{}", script.get());
  ::execl("/bin/bash", "bash", name.c_str(), where ? "--where" : nullptr,
          nullptr);
  return FailErrno(errno, "get-criu needs /bin/bash");
}

}  // namespace

void AddGetCriu(CLI::App& app, int& status) {
  auto* criu = app.add_subcommand(
      "get-criu", "Download and build CRIU, which checkpoints need");
  auto where = std::make_shared<bool>(false);
  criu->add_flag("--where", *where, "Only print its path");
  criu->callback([where, &status] {
    status = Complain(ExecGetCriu(*where).error().message);
  });
}

}  // namespace ssi
