// Sums up the forwarded calls of a process by file, and says for each file why
// it is slow and what would help. Makes no system calls.
#ifndef SSI_FS_ROUTE_SLOW_FILES_H_
#define SSI_FS_ROUTE_SLOW_FILES_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "fs/route/file_route.h"
#include "proto/control.pb.h"

namespace ssi {

class SlowFiles {
 public:
  // A file with fewer calls is not worth a user's attention.
  static constexpr std::uint64_t kMinCalls = 64;

  // Calls on paths are summed up for each tree, such as /home/user/conda.
  void Add(const std::string& path, FileAccess access, SlowCause cause,
           std::uint64_t calls);
  // Lists those with the most calls.
  void Describe(google::protobuf::RepeatedPtrField<wire::SlowFile>& to) const;

 private:
  struct Sum {
    std::string path;  // the common ancestor of all that were added
    std::uint64_t calls = 0;
  };
  std::map<std::tuple<std::string, std::string_view, SlowCause>, Sum> sums_;
};

}  // namespace ssi

#endif  // SSI_FS_ROUTE_SLOW_FILES_H_
