// Helpers shared by the ssictl subcommands: sending a request to the local ssid
// over the control socket, printing the result, and parsing PID arguments.
#ifndef SSI_BIN_SSICTL_ASK_H_
#define SSI_BIN_SSICTL_ASK_H_

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/result.h"
#include "proto/control.pb.h"
#include "tasks/batch/inspect.pb.h"

namespace ssi {

// Timeout for slow requests. A process of many gigabytes takes long to handle,
// and the user can press Ctrl-C.
inline constexpr std::chrono::minutes kSlowRequestTimeout{60};

// Prints `text` to stderr and returns the failure exit status.
int Complain(const std::string& text);
int PrintLine(const std::string& text);
// Sends `request`. `print` handles the response and returns the exit status.
int Ask(const wire::Request& request,
        const std::function<int(const wire::Response&)>& print,
        std::chrono::milliseconds limit = std::chrono::seconds(10));

// A process whose home is `node` (empty for this node).
struct NamedProcess {
  std::int32_t pid = 0;
  std::string node{};
};
// Formats `process` as PID or PID@NODE, as accepted by AddProcess.
std::string NameOf(const NamedProcess& process);
std::optional<NamedProcess> ParseProcess(const std::string& text);
// Returns a request addressed to the process's home, with no operation set.
wire::Request RequestAbout(const NamedProcess& process);
// Asks about a direct task (tasks/batch/inspect.proto). Error::sys_errno is
// ESRCH if it has ended, and EBUSY if a later query may succeed.
Status Inspect(const NamedProcess& task,
               const google::protobuf::MessageLite& query,
               google::protobuf::MessageLite& answer);
// Like Inspect, for the `id` of a direct task or of a line of a plain batch.
Result<tasks::OutputAnswer> AskAboutTask(const std::string& id,
                                         const tasks::InspectQuery& query);
// Adds a PID argument. It also accepts PID@NODE, and "self" for ssictl's
// parent.
CLI::Option* AddProcess(CLI::App& command, NamedProcess& process);
// Like AddProcess, but the id of a submitted job or of a line of a plain batch
// goes into `job`.
CLI::Option* AddProcessOrJob(CLI::App& command, NamedProcess& process,
                             std::string& job);
// Like AddProcess, for a list of processes.
CLI::Option* AddProcesses(CLI::App& command,
                          std::vector<NamedProcess>& processes);
// Reports the nodes that did not answer a cluster-wide request. Returns the
// exit status.
int ReportUnreachable(
    const google::protobuf::RepeatedPtrField<wire::Unheard>& nodes);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_ASK_H_
