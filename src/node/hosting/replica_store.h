// Receiving side of checkpoint replication: stores the checkpoints of other
// nodes' jobs, so that they can restart here if their home node is lost. Used
// by Replicas.
#ifndef SSI_NODE_HOSTING_REPLICA_STORE_H_
#define SSI_NODE_HOSTING_REPLICA_STORE_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/loop.h"
#include "base/result.h"
#include "migration/bulk_task.h"
#include "proto/control.pb.h"

namespace ssi {

// Each job has a directory in the format that `ssirun --restart` accepts.
//
// Owner:      Replicas.
// Threads:    event loop thread; received files are verified in a worker
//             thread.
// Invariants: a checkpoint appears under its number only when all its files are
//             complete and match the originals.
// Errors:     reported in the response; older checkpoints are kept.
class ReplicaStore {
 public:
  using Respond = std::function<void(wire::Response)>;

  // `directory` is the parent of the per-job directories.
  ReplicaStore(Loop& loop, std::string directory)
      : loop_(loop), directory_(std::move(directory)) {}

  void OnRequest(const wire::ReplicaRequest& request, const Respond& respond);
  // Lists the jobs, each with its newest checkpoint.
  void List(wire::JobsResponse& jobs) const;

 private:
  void Complete(const std::string& job, unsigned number, unsigned keep,
                const Respond& respond);

  Loop& loop_;
  std::string directory_;
  std::map<std::string, std::unique_ptr<migration::BulkTask>> tasks_;  // by job
};

}  // namespace ssi

#endif  // SSI_NODE_HOSTING_REPLICA_STORE_H_
