// What the subcommands of ssictl share: to ask this node's ssid, and to say
// what came of it.
#ifndef SSI_BIN_SSICTL_ASK_H_
#define SSI_BIN_SSICTL_ASK_H_

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "proto/control.pb.h"

namespace ssi {

// A process of many gigabytes takes its time, and Ctrl-C is there.
inline constexpr std::chrono::minutes kLongest{60};

// On standard error; the exit status for it.
int Complain(const std::string& text);
int PrintLine(const std::string& text);
// `print` gets the answer, and makes an exit status of it.
int Ask(const wire::Request& request,
        const std::function<int(const wire::Response&)>& print,
        std::chrono::milliseconds limit = std::chrono::seconds(10));

// A process whose home is `node`; empty: this node.
struct NamedProcess {
  std::int32_t pid = 0;
  std::string node{};
};
// Its name among those of all nodes, as AddProcess takes it.
std::string NameOf(const NamedProcess& process);
// For the node that has it, without saying yet what is asked.
wire::Request RequestAbout(const NamedProcess& process);
// An option PID, which also takes PID@NODE, and "self": the process that runs
// ssictl.
CLI::Option* AddProcess(CLI::App& command, NamedProcess& process);
// Of several.
CLI::Option* AddProcesses(CLI::App& command,
                          std::vector<NamedProcess>& processes);
// Says which nodes have not answered a request to all; the exit status.
int SayUnheard(const google::protobuf::RepeatedPtrField<wire::Unheard>& nodes);

}  // namespace ssi

#endif  // SSI_BIN_SSICTL_ASK_H_
