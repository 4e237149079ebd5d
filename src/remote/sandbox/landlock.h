// Landlock (landlock(7)): the wall behind the filter where there are no
// namespaces.
#ifndef SSI_REMOTE_SANDBOX_LANDLOCK_H_
#define SSI_REMOTE_SANDBOX_LANDLOCK_H_

#include "base/result.h"
#include "base/unique_fd.h"

namespace ssi {

// Rules that allow nothing of all that this kernel can forbid: no file by its
// name, from Linux 6.7 on no TCP port, from 6.12 on no signal and no abstract
// socket outside. What is open stays open.
Result<UniqueFd> LandlockRulesForNothing();

// This thread and all that it makes, for good. Needs no_new_privs. Makes only a
// system call; false with errno.
bool EnterLandlock(int rules);

}  // namespace ssi

#endif  // SSI_REMOTE_SANDBOX_LANDLOCK_H_
