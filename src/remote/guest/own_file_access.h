// Interface for reading and writing the /proc files that describe a guest's own
// memory (process/procfs/own_file.h). Called by Forwarder and implemented by
// OwnFiles.
#ifndef SSI_REMOTE_GUEST_OWN_FILE_ACCESS_H_
#define SSI_REMOTE_GUEST_OWN_FILE_ACCESS_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "process/procfs/own_file.h"

namespace ssi {

class OwnFileAccess {
 public:
  virtual ~OwnFileAccess() = default;

  // Returns the number of bytes stored in `out`, or -errno. `home` is the
  // stand-in's version of the file, if NeedsHomeText().
  virtual std::int64_t Read(const OwnFileRequest& asked, std::string_view home,
                            std::span<std::byte> out) = 0;
  [[nodiscard]] virtual std::int64_t Write(
      const OwnFileRequest& asked, std::span<const std::byte> data) const = 0;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_OWN_FILE_ACCESS_H_
