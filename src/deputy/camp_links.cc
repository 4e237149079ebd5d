#include "deputy/camp_links.h"

#include "proto/session_frames.h"

namespace ssi {

void CampLinks::Invalidate(std::uint32_t version) {
  for (const auto& [node, camp] : camps_) {
    camp->channel().Send(proto::session::kInvalidate, version);
  }
}

std::shared_ptr<CampLink> CampLinks::To(const wire::OpenSession& request) {
  auto& camp = camps_[request.node()];
  if (!camp) {
    camp = std::make_shared<CampLink>(
        places_, request.node(),
        [this, node = request.node()] { camps_.erase(node); });
    camp->Open(request);
  }
  return camp;
}

}  // namespace ssi
