// Predicts the route that a file call of a process at home would take on
// another node, by the rules that guests follow (fs/route/file_route.h).
#ifndef SSI_JOB_EXPLAIN_FILE_CALL_PREDICTION_H_
#define SSI_JOB_EXPLAIN_FILE_CALL_PREDICTION_H_

#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "base/ids.h"
#include "fs/route/routed_call.h"
#include "fs/route/slow_files.h"
#include "supervisor/call_tally.h"

namespace ssi {

// Owner: Explainer.
class FileCallPrediction {
 public:
  FileCallPrediction(SharedDirectories directories, RouteContext context)
      : directories_(std::move(directories)), context_(context) {}

  // `thread` is stopped before the call.
  supervisor::DataRoute Predict(HostPid thread, int nr,
                                const supervisor::CallArgs& args);
  void Forget(HostPid thread) { threads_.erase(thread); }

  [[nodiscard]] const SlowFiles& slow_files() const { return slow_files_; }

 private:
  struct Thread {
    // As for a guest, a file keeps its route until it is closed.
    std::map<std::pair<int, FileAccess>, RoutedPath> fds;
    std::optional<wire::Names> path_state;
  };

  RoutedPath RouteOfFd(HostPid thread, int fd, FileAccess access);
  RoutedPath RouteOfPath(const PathArgument& argument, FileAccess access);
  supervisor::DataRoute PredictOtherCall(HostPid thread,
                                         const supervisor::FileCall& call);

  SharedDirectories directories_;
  RouteContext context_;
  std::map<HostPid, Thread> threads_;
  SlowFiles slow_files_;
};

}  // namespace ssi

#endif  // SSI_JOB_EXPLAIN_FILE_CALL_PREDICTION_H_
