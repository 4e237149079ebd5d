// Per-thread cache of syscall results that only the process itself can change,
// such as its credentials (supervisor::IsResultCached). AwayCalls uses it to
// avoid round trips to home.
#ifndef SSI_REMOTE_CALLS_KNOWN_IDS_H_
#define SSI_REMOTE_CALLS_KNOWN_IDS_H_

#include <cstdint>
#include <map>
#include <optional>

#include "supervisor/call_table.h"

namespace ssi {

class KnownIds {
 public:
  [[nodiscard]] std::optional<std::int64_t> Find(int nr) const {
    auto known = values_.find(nr);
    return known == values_.end() ? std::nullopt : std::optional(known->second);
  }
  void Learn(int nr, std::int64_t value) {
    if (supervisor::IsResultCached(nr) && value >= 0) {
      values_[nr] = value;
    }
  }
  void Forget() { values_.clear(); }

 private:
  std::map<int, std::int64_t> values_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_CALLS_KNOWN_IDS_H_
