// The routes about tasks. They run ssictl, which keeps a slow file server and
// large arrays away from the daemon.
#ifndef SSI_NODE_WEB_TASK_ROUTES_H_
#define SSI_NODE_WEB_TASK_ROUTES_H_

#include <optional>

#include "node/web/http.h"
#include "proto/page.pb.h"

namespace ssi::web {

bool IsTaskRoute(const HttpRequest& request);
// Blocks. The body is a filter for /api/tasks, and an id for /api/log and
// /api/cancel.
HttpAnswer AnswerTaskRoute(const HttpRequest& request);
// Blocks. Returns nullopt if Slurm or the file server is too slow.
std::optional<wire::TaskCheckpoints> ReadTaskCheckpoints();

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_TASK_ROUTES_H_
