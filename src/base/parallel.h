// Spreads independent pieces of work over threads, and waits for them. Used to
// save, restore and migrate memory.
#ifndef SSI_BASE_PARALLEL_H_
#define SSI_BASE_PARALLEL_H_

#include <cstddef>
#include <functional>

#include "base/result.h"

namespace ssi {

// `thread` is below the number of threads, and 0 for the caller's.
using ParallelWork =
    std::function<Status(std::size_t piece, std::size_t thread)>;

// Begins the pieces in order, and no further one after an error. It uses fewer
// threads if it cannot start more. On return their ids are free again, so the
// caller may enter a namespace or restore a process.
Status RunInParallel(std::size_t pieces, std::size_t threads,
                     const ParallelWork& work);

}  // namespace ssi

#endif  // SSI_BASE_PARALLEL_H_
