// A job's table of RemoteJobLink objects, one per remote node, and the
// allocator of stream ids. RemoteLink uses it to find or open the remote job on
// a node.
#ifndef SSI_DEPUTY_REMOTE_JOB_LINKS_H_
#define SSI_DEPUTY_REMOTE_JOB_LINKS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "deputy/remote_job_link.h"
#include "proto/session.pb.h"

namespace ssi {

// Owner:   the job.
// Threads: event loop thread only.
class RemoteJobLinks {
 public:
  // Fills in the daemon's information about the process given by `pid`.
  using Describe = std::function<void(wire::Enter&)>;

  RemoteJobLinks(RemoteJobLink::Places places, Describe describe)
      : places_(std::move(places)), describe_(std::move(describe)) {}
  ~RemoteJobLinks() = default;
  RemoteJobLinks(const RemoteJobLinks&) = delete;
  RemoteJobLinks& operator=(const RemoteJobLinks&) = delete;
  RemoteJobLinks(RemoteJobLinks&&) = delete;
  RemoteJobLinks& operator=(RemoteJobLinks&&) = delete;

  // Returns the link to the requested node, opening one if needed.
  std::shared_ptr<RemoteJobLink> To(const wire::OpenSession& request);
  // Sends kInvalidate to all remote jobs, ahead of any queued frames.
  void Invalidate(std::uint32_t version);
  // Like RemoteJobLink::SyncFiles, for all nodes. `done` is posted.
  void SyncFiles(const RemoteJobLink::OnSynced& done);
  void OnSuspension(const wire::Suspension& suspension);
  // Returns a new stream id. Ids are never reused.
  std::uint64_t NewStream() { return ++last_stream_id_; }
  void DescribeTo(wire::Enter& enter) const { describe_(enter); }
  [[nodiscard]] MemoryUsers& users() const { return *places_.users; }
  [[nodiscard]] Loop& loop() const { return places_.loop; }

 private:
  RemoteJobLink::Places places_;
  Describe describe_;
  std::uint64_t last_stream_id_ = 0;
  std::map<std::string, std::shared_ptr<RemoteJobLink>> remote_jobs_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_REMOTE_JOB_LINKS_H_
