#ifndef SSI_FILES_AWAY_NAME_CALLS_H_
#define SSI_FILES_AWAY_NAME_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "files/away/shared_names.h"
#include "files/file_table.h"
#include "files/fast_path/deferred_opens.h"
#include "supervisor/notifications.h"

namespace ssi {

// A call of a guest on names in folders that both nodes see, or on what is said
// of an open file there: ready to be made here, by the same user.
struct NameCall {
  struct Made {
    std::int64_t result = 0;
    std::vector<std::byte> bytes;  // for the guest
  };
  // Nothing: home has to make it after all, and nothing has happened. May wait
  // for a file server where `waits` says so; then in a thread of its own.
  std::function<std::optional<Made>()> make;
  RemoteAddr to{};  // of the bytes
  bool waits = true;
  bool only_to_look = false;  // is its folder
};

std::optional<NameCall> FindNameCall(const Notification& call,
                                     const SharedNames& names,
                                     const FileTable& files,
                                     const DeferredOpens& deferred);

}  // namespace ssi

#endif  // SSI_FILES_AWAY_NAME_CALLS_H_
