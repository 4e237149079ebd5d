// Who makes the calls on the data of a descriptor (file_table.h). Read by the
// freestanding gate, too.
#ifndef SSI_FILES_FILE_STATE_H_
#define SSI_FILES_FILE_STATE_H_

#include <stdint.h>

namespace ssi {

enum class FileState : uint8_t {
  kHomes,
  kWaits,   // home's; writes wait, and it was asked whether they must
  kWriteBehind,  // home's; writes go there without an answer
  kShared,  // a file that both nodes see
  kLeased,    // one of home that it lends, to be read
  kDevice,  // one that each node has; without a position
};

}  // namespace ssi

#endif  // SSI_FILES_FILE_STATE_H_
