// The runtime directory of a saved job, and its control socket. That serves
// `ssictl checkpoint`, `kill`, `exec` and `debug` in place of a daemon.
#ifndef SSI_TASKS_SUBMITTED_RUNNER_JOB_SERVER_H_
#define SSI_TASKS_SUBMITTED_RUNNER_JOB_SERVER_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/message_socket.h"
#include "proto/control.pb.h"
#include "proto/listen.h"
#include "proto/task_numbers.h"
#include "tasks/batch/inspect.pb.h"

namespace ssi::queue {

// Owner:   the run of a saved script.
// Threads: event loop thread only.
class JobServer {
 public:
  // By which ssictl names the job. Any other pid names it too.
  static constexpr std::int32_t kNumber = proto::kFirstTaskNumber;

  using OnCheckpoint =
      std::function<void(const Result<wire::CheckpointResponse>&)>;
  struct Hooks {
    std::function<void(OnCheckpoint)> checkpoint;
    std::function<void(int)> signal;
    std::function<Result<tasks::DebugAnswer>(const tasks::DebugQuery&)> debug;
  };

  JobServer(Loop& loop, Hooks hooks) : loop_(loop), hooks_(std::move(hooks)) {}
  // Removes the directory.
  ~JobServer();
  JobServer(const JobServer&) = delete;
  JobServer& operator=(const JobServer&) = delete;

  // Makes the directory that of ControlSocketPath(). Fails with kUnsupported.
  Status Start();
  [[nodiscard]] const std::string& directory() const { return directory_; }

 private:
  void OnConnection(UniqueFd socket);
  void OnMessage(std::uint64_t client, std::span<const std::byte> data);
  Result<wire::Response> Answer(const wire::Request& request) const;
  void Respond(std::uint64_t client, std::uint64_t request,
               Result<wire::Response> answer);

  Loop& loop_;
  Hooks hooks_;
  std::string directory_;
  std::unique_ptr<proto::Listener> listener_;
  std::map<std::uint64_t, MessageSocket> clients_;
  std::uint64_t last_client_ = 0;
};

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_RUNNER_JOB_SERVER_H_
