#include "deputy/remote_job_links.h"

#include "proto/session_frames.h"

namespace ssi {

void RemoteJobLinks::Invalidate(std::uint32_t version) {
  for (const auto& [node, remote_job] : remote_jobs_) {
    remote_job->channel().Send(proto::session::kInvalidate, version);
  }
}

void RemoteJobLinks::SyncFiles(const RemoteJobLink::OnSynced& done) {
  const auto collect = [&loop = places_.loop, done,
                        all = std::make_shared<Status>(),
                        left = std::make_shared<std::size_t>(
                            remote_jobs_.size() + 1)](const Status& one) {
    if (!one) {
      *all = one;
    }
    if (--*left == 0) {
      loop.Post([done, all] { done(*all); });
    }
  };
  for (const auto& [node, remote_job] : remote_jobs_) {
    remote_job->SyncFiles(collect);
  }
  collect(*places_.written_back);
}

void RemoteJobLinks::OnSuspension(const wire::Suspension& suspension) {
  if (const auto link = remote_jobs_.find(suspension.node());
      link != remote_jobs_.end()) {
    link->second->SetSuspended(suspension.suspended());
  }
}

std::shared_ptr<RemoteJobLink> RemoteJobLinks::To(
    const wire::OpenSession& request) {
  if (auto idle = remote_jobs_.find(request.node());
      idle != remote_jobs_.end()) {
    idle->second->EndIfStale();
  }
  auto& remote_job = remote_jobs_[request.node()];
  if (!remote_job) {
    remote_job = std::make_shared<RemoteJobLink>(
        places_, request.node(),
        [this, node = request.node()] { remote_jobs_.erase(node); });
    remote_job->Open(request);
  }
  return remote_job;
}

}  // namespace ssi
