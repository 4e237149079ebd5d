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

// The camps of a job, and the numbers of all stays in them.
//
// Owner:   the job.
// Threads: the loop's.
class RemoteJobLinks {
 public:
  // What the daemon knows of the process that is to go, whose `pid` is given.
  using Describe = std::function<void(wire::Enter&)>;

  RemoteJobLinks(RemoteJobLink::Places places, Describe describe)
      : places_(std::move(places)), describe_(std::move(describe)) {}
  ~RemoteJobLinks() = default;
  RemoteJobLinks(const RemoteJobLinks&) = delete;
  RemoteJobLinks& operator=(const RemoteJobLinks&) = delete;
  RemoteJobLinks(RemoteJobLinks&&) = delete;
  RemoteJobLinks& operator=(RemoteJobLinks&&) = delete;

  // The one on that node; where there is none, it is asked for one.
  std::shared_ptr<RemoteJobLink> To(const wire::OpenSession& request);
  // Sends kInvalidate to all camps, ahead of whatever waits to be sent.
  void Invalidate(std::uint32_t version);
  // Never the same twice.
  std::uint64_t NewStream() { return ++stays_; }
  void DescribeTo(wire::Enter& enter) const { describe_(enter); }
  [[nodiscard]] MemoryUsers& users() const { return *places_.users; }
  [[nodiscard]] Loop& loop() const { return places_.loop; }

 private:
  RemoteJobLink::Places places_;
  Describe describe_;
  std::uint64_t stays_ = 0;
  std::map<std::string, std::shared_ptr<RemoteJobLink>> remote_jobs_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_REMOTE_JOB_LINKS_H_
