// Parses and filters the JSON requests with which the web UI controls the
// daemon. Used by web::Server for /api/request.
#ifndef SSI_NODE_WEB_ACTIONS_H_
#define SSI_NODE_WEB_ACTIONS_H_

#include <string>

#include "base/result.h"
#include "proto/control.pb.h"

namespace ssi::web {

// Parses a Request of control.proto. Fails with kInvalid unless the web UI
// offers the operation, and copies only the fields that a user may set.
Result<wire::Request> ParseAction(const std::string& json);

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_ACTIONS_H_
