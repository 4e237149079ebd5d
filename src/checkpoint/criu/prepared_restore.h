#ifndef SSI_CHECKPOINT_CRIU_PREPARED_RESTORE_H_
#define SSI_CHECKPOINT_CRIU_PREPARED_RESTORE_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/criu/criu_client.h"
#include "checkpoint/space/job_place.h"

namespace ssi::checkpoint {

// criu, which was started to make a job again and waits for its images: for one
// that moves it is begun while the images are still written.
//
// Owner:      who makes the job, or gives it up: then criu ends.
// Threads:    one, with no others beside it when it begins (JobPlace).
class PreparedRestore {
 public:
  // `taken`: the numbers of the job's processes and threads, which is stopped:
  // one that runs gets new ones.
  static Result<std::unique_ptr<PreparedRestore>> Begin(
      JobPlace& place, std::vector<InheritedStream> streams,
      const std::vector<pid_t>& taken);
  ~PreparedRestore();
  PreparedRestore(const PreparedRestore&) = delete;
  PreparedRestore& operator=(const PreparedRestore&) = delete;
  PreparedRestore(PreparedRestore&&) = delete;
  PreparedRestore& operator=(PreparedRestore&&) = delete;

  // Once: CriuClient::Restore. criu has ended then.
  Result<HostPid> Restore(const std::string& images);

 private:
  PreparedRestore(JobPlace& place, std::vector<InheritedStream> streams)
      : place_(place), streams_(std::move(streams)) {}

  JobPlace& place_;
  std::vector<InheritedStream> streams_;
  std::optional<CriuClient> criu_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_PREPARED_RESTORE_H_
