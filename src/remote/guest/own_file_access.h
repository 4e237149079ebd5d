#ifndef SSI_REMOTE_GUEST_OWN_FILE_ACCESS_H_
#define SSI_REMOTE_GUEST_OWN_FILE_ACCESS_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "process/procfs/own_file.h"

namespace ssi {

// What is read from and written to the files of /proc in which a guest finds
// its own memory (process/procfs/own_file.h).
class OwnFileAccess {
 public:
  virtual ~OwnFileAccess() = default;

  // As many bytes as there are of `out`, or -errno. `home`: the stand-in's
  // text, where the file IsPartlyOfHome.
  virtual std::int64_t Read(const AskedOwnFile& asked, std::string_view home,
                            std::span<std::byte> out) = 0;
  [[nodiscard]] virtual std::int64_t Write(
      const AskedOwnFile& asked, std::span<const std::byte> data) const = 0;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_OWN_FILE_ACCESS_H_
