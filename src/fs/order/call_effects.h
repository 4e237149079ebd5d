// Classifies a guest's calls on local fds for AccessOrder.
#ifndef SSI_FS_ORDER_CALL_EFFECTS_H_
#define SSI_FS_ORDER_CALL_EFFECTS_H_

#include "fs/file_table.h"
#include "fs/order/access_order.h"
#include "supervisor/file_use.h"

namespace ssi {

// What any data call on the fd could do.
AccessEffects PossibleEffects(const FileTable& table, int fd);
// What this data call, or copy between two fds, does on this node.
AccessEffects EffectsOf(const FileTable& table, int nr, const CallArgs& args);

}  // namespace ssi

#endif  // SSI_FS_ORDER_CALL_EFFECTS_H_
