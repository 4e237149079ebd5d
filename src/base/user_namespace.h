// Sets up an unprivileged user namespace (user_namespaces(7)) in which the
// caller keeps its uid and gid. Used by the guest sandbox, confined trees, a
// job's namespaces, local nodes and `ssictl check`.
#ifndef SSI_BASE_USER_NAMESPACE_H_
#define SSI_BASE_USER_NAMESPACE_H_

#include <array>
#include <string>

#include "base/result.h"

namespace ssi {

// Construct it outside the new namespace, where the ids are still visible.
class IdMaps {
 public:
  // `process` is the /proc directory of a process in the new namespace.
  explicit IdMaps(const std::string& process = "/proc/self/");
  // Async-signal-safe, for use between clone and exec. Sets errno on failure.
  [[nodiscard]] bool Write() const;

 private:
  struct File {
    std::string path;
    std::string text;
  };
  std::array<File, 3> files_;
};

// Moves this process into a new user namespace, and into the others that the
// CLONE_NEW* `flags` name.
Status EnterUserNamespace(int flags);

}  // namespace ssi

#endif  // SSI_BASE_USER_NAMESPACE_H_
