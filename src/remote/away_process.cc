#include "remote/away_process.h"

#include <utility>

#include "base/fault.h"
#include "migration/image_wire.h"
#include "proto/message.h"

namespace ssi {

AwayProcess::AwayProcess(RemoteContext its_context, std::string its_name,
                         proto::SharedChannel& shared, std::uint64_t stream,
                         proto::StreamChannel::Callbacks callbacks)
    : context(its_context),
      name(std::move(its_name)),
      channel(shared, stream, std::move(callbacks)),
      memory(std::make_shared<migration::BulkLink>(context.loop)) {}

void AwayProcess::Transmit(proto::FrameType type,
                           const google::protobuf::MessageLite& message) {
  if (auto bytes = proto::EncodeMessage(message)) {
    channel.Send(type, 0, 0, *bytes);
  }
}

void AwayProcess::CompareWithLocalCopy(const wire::MappedFile& file) const {
  if (!file.sha256().empty()) {
    (void)context.files.Prepare(migration::FileFromWire(file), {});
  }
}

Status AwayProcess::Pass(const char* point) {
  switch (fault::Hit(point)) {
    case fault::Action::kCut:
      channel.Break(Error{ErrorCode::kGone, "cut for a test", 0});
      return {};
    case fault::Action::kFail:
      return Fail(ErrorCode::kSystem, "{} fails for a test", point);
    case fault::Action::kNone:
      break;
  }
  return {};
}

}  // namespace ssi
