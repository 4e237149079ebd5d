#include "node/balancing/migration_log.h"

namespace ssi {

namespace {

constexpr std::size_t kMaxMoves = 200;

}  // namespace

void MigrationLog::Add(wire::MoveMade made) {
  made.set_home(node_);
  if (made.hop().moved()) {
    totals_.set_moved(totals_.moved() + 1);
    totals_.set_bytes(totals_.bytes() + made.hop().bytes());
    totals_.set_frozen_seconds(totals_.frozen_seconds() +
                               made.hop().frozen_ms() / 1000);
  } else {
    totals_.set_stayed(totals_.stayed() + 1);
  }
  made.set_number(totals_.moved() + totals_.stayed());
  moves_.push_back(std::move(made));
  if (moves_.size() > kMaxMoves) {
    moves_.pop_front();
  }
}

wire::MovesResponse MigrationLog::Last() const {
  wire::MovesResponse last;
  for (const auto& made : moves_) {
    *last.add_moves() = made;
  }
  *last.mutable_totals() = totals_;
  return last;
}

}  // namespace ssi
