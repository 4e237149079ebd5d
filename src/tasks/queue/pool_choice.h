// Finds or describes the pool for a job that is being submitted.
#ifndef SSI_TASKS_QUEUE_POOL_CHOICE_H_
#define SSI_TASKS_QUEUE_POOL_CHOICE_H_

#include "slurm/workers/pool_file.h"
#include "tasks/queue/store.h"

namespace ssi::queue {

struct PoolChoice {
  Store::Template automatic;
  bool is_new = false;     // the template is yet to be stored
  workers::Settings used;  // those of the user's pool, or else of the template
};

// Sets the job's pools, and its time if that is missing. For a new template it
// runs Slurm's commands, which judge the options.
Result<PoolChoice> ChoosePool(const Store& store,
                              const workers::StoredPools& pools, Job& job);

// Makes the template's workers run this release, and checks its options.
Status PrepareTemplate(workers::Settings& settings);

}  // namespace ssi::queue

#endif  // SSI_TASKS_QUEUE_POOL_CHOICE_H_
