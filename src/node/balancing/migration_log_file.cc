#include "node/balancing/migration_log_file.h"

#include <fcntl.h>

#include <filesystem>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/unique_fd.h"
#include "node/control/printing.h"
#include "proto/page.pb.h"

namespace ssi {

namespace {

wire::MoveLine LineOf(const wire::MoveMade& made, const std::string& home,
                      const std::optional<wire::Decision>& decision) {
  const auto& hop = made.hop();
  wire::MoveLine line;
  line.set_time(hop.time());
  line.set_pid(made.pid());
  line.set_command(made.command());
  line.set_home(home);
  line.set_from(hop.from());
  line.set_to(hop.to());
  line.set_moved(hop.moved());
  line.set_reason(hop.reason());
  line.set_whole_ms(hop.whole_ms());
  line.set_frozen_ms(hop.frozen_ms());
  line.set_bytes(hop.bytes());
  if (decision) {
    *line.mutable_decision() = *decision;
  }
  return line;
}

// Uses a single write(2), because several daemons may share the file.
Status AppendLine(const std::string& path, const std::string& line) {
  SSI_ASSIGN(UniqueFd file,
             ::ssi::Open(path, O_WRONLY | O_CREAT | O_APPEND, 0600));
  if (::write(file.get(), line.data(), line.size()) !=
      static_cast<ssize_t>(line.size())) {
    return FailErrno(errno, "write to {}", path);
  }
  return {};
}

}  // namespace

Result<MigrationLogFile> MigrationLogFile::Open(const std::string& path) {
  // The daemon may change its working directory.
  std::error_code failed;
  MigrationLogFile lines(std::filesystem::absolute(path, failed));
  SSI_TRY(AppendLine(lines.path_, ""));
  return lines;
}

void MigrationLogFile::Add(const wire::MoveMade& made, const std::string& home,
                           const std::optional<wire::Decision>& decision) {
  auto added = AppendLine(path_, AsJsonLine(LineOf(made, home, decision)));
  if (!added && !std::exchange(failing_, true)) {
    spdlog::warn("cannot log migrations: {}", added.error().message);
  }
  failing_ = !added;
}

}  // namespace ssi
