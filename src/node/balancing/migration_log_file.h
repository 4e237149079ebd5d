// Appends one line of JSON per migration (MoveLine in page.proto) to a log
// file. The daemon uses it for `ssid --log-moves`.
#ifndef SSI_NODE_BALANCING_MIGRATION_LOG_FILE_H_
#define SSI_NODE_BALANCING_MIGRATION_LOG_FILE_H_

#include <optional>
#include <string>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi {

// The file is reopened for each line, so it can be renamed or removed at any
// time.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class MigrationLogFile {
 public:
  // Fails if `path` is not writable.
  static Result<MigrationLogFile> Open(const std::string& path);

  // `decision` is set if the balancer initiated the migration.
  void Add(const wire::MoveMade& made, const std::string& home,
           const std::optional<wire::Decision>& decision);

 private:
  explicit MigrationLogFile(std::string path) : path_(std::move(path)) {}

  std::string path_;
  bool failing_ = false;  // a warning has been logged
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_MIGRATION_LOG_FILE_H_
