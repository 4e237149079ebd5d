// The error of a failed write to a file descriptor.
#ifndef SSI_BASE_WRITE_ERROR_H_
#define SSI_BASE_WRITE_ERROR_H_

#include <expected>

#include "base/result.h"

namespace ssi {

// Names the file if its disk or quota is full, so that the user can make room.
[[nodiscard]] std::unexpected<Error> FailToWrite(int fd, int error);

}  // namespace ssi

#endif  // SSI_BASE_WRITE_ERROR_H_
