// Generates the sh script that bootstraps a node on a machine without ssi, and
// parses the script's status lines. HostSession runs it over ssh, and SrunStep
// through srun.
#ifndef SSI_NODE_UP_NODE_SCRIPT_H_
#define SSI_NODE_UP_NODE_SCRIPT_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/key.h"

namespace ssi::up {

// Any launcher that runs a command and feeds its stdin can run the script. It
// needs only sh, cat, chmod, mkdir, rm and uname.
//
// Input:
// - One line with the cluster key and options (FirstLine). This keeps the key
//   out of the host's command lines, environment and disks.
// - The program archive, up to end of file (Programs::Parcel). It is read only
//   after `hello missing`; a sender that cannot wait for that always sends it.
//
// Output: status lines, which ParseNodeLine picks out of other login output.
// The first is `hello`, and the last is `up`, `ended` or `failed`.
//
// `hello` reports whether the host has the programs, its kernel, and the
// addresses at which the two machines reach each other. The archive is ssictl
// with the other programs appended, so the host needs no tar or decompressor.
// They are installed by renaming a directory to their hash. `ssictl node start`
// (node_command.h) then starts ssid and prints `up` once ssid sees the home
// node. If it does not, home joins from its side.
//
// `ssictl down` asks the nodes to leave through home's ssid, and logs in only
// to those that do not answer (fan_out.h). A state file records the started
// nodes (saved_cluster.h).
struct NodeScript {
  enum class Task {
    kStart,  // ssid daemonizes once it is serving
    // The script execs ssid, so that ssid receives the batch system's signals.
    // Does nothing if the programs are missing. The key is sent on a second
    // line.
    kStartForeground,
    kInstall,  // only installs the programs
    kEnd,      // makes ssid leave, or kills it if it hangs
    kPurge,    // removes the cached programs; reads no input
  };
  Task task = Task::kStart;
  std::string programs{};  // Programs::name()
};

// Returns the script as one line for `sh -c`, safe to quote in any shell.
std::string ScriptText(const NodeScript& script);
// Returns the script as an ssh command that works with any login shell.
std::string ScriptCommand(const NodeScript& script);

// Returns the input line that starts a node. `options` holds the options of
// `ssictl node start` (NodeStart in node_command.h), "--", and those of ssid.
// They are sent as by EncodeWord().
std::string FirstLine(const proto::Key& key,
                      const std::vector<std::string>& options);
// Returns an input line without the key, to stop a node or for
// kStartForeground.
std::string FirstLine(const std::vector<std::string>& options);

// A status line, such as
// "ssi-node HOST hello ready 6.1.0 10.0.0.1 40112 10.0.0.2 22".
struct NodeLine {
  enum class Word {
    // ready|missing KERNEL, then srun's launch address or $SSH_CONNECTION, if
    // set
    kHello,
    kPlace,  // PATH of ssictl, if it is not in $PATH
    kSeen,   // NAME ADDRESS: ssid is serving but does not see home yet
    kBusy,   // TEXT...: an outdated ssid is being drained
    // NAME ADDRESS started|upgraded|restarted|running|by-hand LACK...: with the
    // last two, ssid was already running; `ssictl node` never stops a by-hand
    // one. LACK describes a missing prerequisite for guests.
    kUp,
    kEnded,   // ssid has exited, was not running, or is by-hand
    kFailed,  // KIND TEXT...: TEXT is for the user
  };
  Word word = Word::kHello;
  std::string host;  // $SLURMD_NODENAME, or the hostname
  std::vector<std::string> rest;

  [[nodiscard]] std::string Rest(std::size_t from) const;  // space-joined
};
std::optional<NodeLine> ParseNodeLine(std::string_view line);
// The result has no trailing newline.
std::string FormatNodeLine(const NodeLine& line);

// Returns the output of `ssictl node version`. Programs already installed on a
// host are used if this matches.
std::string ProgramsVersion();

}  // namespace ssi::up

#endif  // SSI_NODE_UP_NODE_SCRIPT_H_
