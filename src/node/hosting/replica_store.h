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

// Checkpoints of other nodes' jobs, which go on from here if their home is
// lost. Each job has a folder as `ssirun --restart` takes it.
//
// Owner:      the daemon.
// Threads:    the loop's; what has come is checked in a thread beside it.
// Invariants: a checkpoint is there under its number when all its files are, as
//             they were written at home.
// Errors:     in the response; older checkpoints stay.
class ReplicaStore {
 public:
  using Respond = std::function<void(wire::Response)>;

  // `directory`: for all jobs.
  ReplicaStore(Loop& loop, std::string directory)
      : loop_(loop), directory_(std::move(directory)) {}

  void OnRequest(const wire::ReplicaRequest& request, const Respond& respond);
  // The jobs, with the newest checkpoint of each.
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
