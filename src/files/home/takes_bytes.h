#ifndef SSI_FILES_HOME_TAKES_BYTES_H_
#define SSI_FILES_HOME_TAKES_BYTES_H_

#include "base/ids.h"

namespace ssi {

// Whether a write to this descriptor of the process will take all bytes, and at
// once: then nobody has to wait for it.
bool TakesBytes(HostPid pid, int number);

}  // namespace ssi

#endif  // SSI_FILES_HOME_TAKES_BYTES_H_
