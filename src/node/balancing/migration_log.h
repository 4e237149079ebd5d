// In-memory log of the latest migrations of this home node's processes, with
// running totals. The daemon answers `moves` requests from it.
#ifndef SSI_NODE_BALANCING_MIGRATION_LOG_H_
#define SSI_NODE_BALANCING_MIGRATION_LOG_H_

#include <deque>
#include <string>

#include "proto/control.pb.h"

namespace ssi {

class MigrationLog {
 public:
  explicit MigrationLog(std::string node) : node_(std::move(node)) {}

  void Add(wire::MoveMade made);
  [[nodiscard]] wire::MovesResponse Last() const;

 private:
  std::string node_;
  std::deque<wire::MoveMade> moves_;
  wire::MoveTotals totals_;
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_MIGRATION_LOG_H_
