// Packs ssi's executables into a self-extracting archive (zstd) for hosts that
// lack them, and installs them there. Used by `ssictl up`, `ssictl down` and
// `ssictl node`.
#ifndef SSI_NODE_UP_PROGRAMS_H_
#define SSI_NODE_UP_PROGRAMS_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "node/up/shared_libraries.h"

namespace ssi::up {

// The executables to copy.
class Programs {
 public:
  // Loads the executables in `directory`, without their debug information, the
  // CRIU that is bundled with them, and their shared libraries, if any.
  static Result<Programs> In(const std::string& directory);
  static Result<Programs> Here();  // from this program's directory

  // Returns the content hash, which names the install directory on a host.
  [[nodiscard]] const std::string& name() const { return name_; }
  // Returns the archive, building it on first use. It is a single file that
  // `cat` can receive: a runnable ssictl with the other programs appended (see
  // UnpackPrograms), wrapped with the libraries if ssictl needs them.
  Result<std::shared_ptr<const std::string>> Archive();

 private:
  struct Program {
    std::string name;
    std::string bytes;
  };
  std::string name_;
  std::vector<Program> all_;  // ssictl first
  Libraries libraries_;       // their contents
  std::shared_ptr<const std::string> archive_;
};

// Unpacks the archive `from`/ssictl into `from`, then renames `from` to `to`.
// Also succeeds if a concurrent install has created `to` first.
Status UnpackPrograms(const std::string& from, const std::string& to);

// If UnpackPrograms created `directory`, points the sibling symlink `bin` at it
// and returns that stable path, which users can keep in PATH. Returns nullopt
// for a regular installation.
std::optional<std::string> LinkStablePath(const std::string& directory);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_PROGRAMS_H_
