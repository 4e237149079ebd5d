#ifndef SSI_NODE_BALANCING_MOVE_LINES_H_
#define SSI_NODE_BALANCING_MOVE_LINES_H_

#include <optional>
#include <string>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi {

// A file with one line of JSON for each move (MoveLine in page.proto). It is
// opened for each, so that it can be renamed or removed at any time.
//
// Owner:   the daemon.
// Threads: the loop's.
class MoveLines {
 public:
  // Fails where nothing can be written to `path`.
  static Result<MoveLines> Open(const std::string& path);

  // `decision`: the balancer's, if it was it.
  void Add(const wire::MoveMade& made, const std::string& home,
           const std::optional<wire::Decision>& decision);

 private:
  explicit MoveLines(std::string path) : path_(std::move(path)) {}

  std::string path_;
  bool failing_ = false;  // and has said so
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_MOVE_LINES_H_
