#include "node/web/actions.h"

#include <google/protobuf/util/json_util.h>

namespace ssi::web {

Result<wire::Request> ParseAction(const std::string& json) {
  wire::Request asked;
  auto parsed = google::protobuf::util::JsonStringToMessage(json, &asked);
  if (!parsed.ok()) {
    return Fail(ErrorCode::kInvalid, "not a request of control.proto: {}",
                std::string(parsed.message()));
  }
  wire::Request request;
  request.set_at(asked.at());
  switch (asked.what_case()) {
    case wire::Request::kMove:
      request.mutable_move()->set_pid(asked.move().pid());
      request.mutable_move()->set_node(asked.move().node());
      request.mutable_move()->set_wait(true);
      request.mutable_move()->set_reason("ssictl web");
      return request;
    case wire::Request::kSteer:
      *request.mutable_steer() = asked.steer();
      return request;
    case wire::Request::kSwitches:
      *request.mutable_switches() = asked.switches();
      return request;
    case wire::Request::kWhy:
      *request.mutable_why() = asked.why();
      return request;
    case wire::Request::kBring:
      request.mutable_bring();
      return request;
    case wire::Request::kExpel:
      request.mutable_expel();
      return request;
    default:
      return Fail(ErrorCode::kInvalid,
                  "this request is not allowed from the web page");
  }
}

}  // namespace ssi::web
