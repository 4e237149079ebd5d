// An ssid that is home only to the queue's process, and ends with it. A worker
// that takes the queue over starts one beside its own.
#ifndef SSI_TASKS_QUEUE_OWN_HOME_H_
#define SSI_TASKS_QUEUE_OWN_HOME_H_

#include <sys/types.h>

#include <memory>
#include <string>

#include "process/procfs/process_handle.h"
#include "proto/key.h"
#include "tasks/queue/store.h"

namespace ssi::queue {

class OwnHome {
 public:
  // Leaves this process only the variables that a pool keeps, and directs it to
  // the new ssid.
  static Result<std::unique_ptr<OwnHome>> Start(const Store& store,
                                                const proto::Key& key);
  explicit OwnHome(std::string directory) : directory_(std::move(directory)) {}
  // Stops the daemon, and leaves its automatic pools to the next owner.
  ~OwnHome();
  OwnHome(const OwnHome&) = delete;
  OwnHome& operator=(const OwnHome&) = delete;

 private:
  std::string directory_;  // its runtime directory
  pid_t pid_ = 0;
  ProcessHandle process_;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_OWN_HOME_H_
