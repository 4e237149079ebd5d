// Assembles a snapshot of a node or the cluster (wire::Picture) from several
// daemon requests. Used by web::Server and by `ssictl metrics`.
#ifndef SSI_NODE_WEB_PICTURE_H_
#define SSI_NODE_WEB_PICTURE_H_

#include <functional>
#include <string>
#include <vector>

#include "proto/control.pb.h"
#include "proto/page.pb.h"

namespace ssi::web {

using Respond = std::function<void(wire::Response)>;
// Sends a control request to the daemon, as ssictl would.
using Ask = std::function<void(const wire::Request&, Respond)>;

enum class Scope { kNode, kCluster };

std::vector<wire::Request> RequestsFor(Scope scope);
// Merges the response to one of those requests into `picture`.
void TakeAnswer(wire::Response response, wire::Picture& picture);
// Sends all requests and calls `done` after the last response.
void Gather(const Ask& ask, Scope scope,
            std::function<void(wire::Picture)> done);

// Removes the fields that the web UI does not show. It polls every second, and
// a large cluster has thousands of processes.
void Trim(wire::Picture& picture);

// Returns JSON without empty or zero fields.
std::string ShortJson(const google::protobuf::Message& message);

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_PICTURE_H_
