#ifndef SSI_UP_NODE_SCRIPT_H_
#define SSI_UP_NODE_SCRIPT_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/key.h"

namespace ssi::up {

// How a machine that may have nothing of ssi becomes a node: whatever can run a
// command there and give it a standard input (ssh, srun) runs this script. It
// needs sh, cat, chmod, mkdir, rm and uname.
//
// It reads
//   - a line: the cluster's key, which so is in no command line, no environment
//     and on no disk there, and options (FirstLine);
//   - the programs, up to the end (Parcel in programs.h). It reads them only
//     where it has said `hello missing`: who cannot wait for that word sends
//     them always.
//
// It prints lines, which ParseNodeLine finds among all else that a login
// prints: first `hello`, last `up`, `ended` or `failed`.
//
// The first says which programs the host has, its kernel, and by which
// addresses the two machines reach each other. The parcel is ssictl with the
// others packed behind it, so the host needs neither tar nor a way to unpack;
// they get a folder named by what they are, by renaming. `ssictl node start`
// (node_command.h) then starts ssid, and says `up` once that sees the home node.
// Where it does not, home joins it from its side.
//
// `ssictl down` asks the nodes to leave, through home's ssid; only those that
// do not answer are visited again (fan_out.h). What ran, and where, is in a small
// file (kept_cluster.h).
struct NodeScript {
  enum class Task {
    kStart,  // ssid goes into the background once it serves
    // The script becomes ssid, so that it gets the signals of a batch system.
    // It does nothing where the programs are missing, and the key comes in a
    // line of its own, after the first one.
    kStartFront,
    kInstall,  // only puts the programs there
    kEnd,      // ssid leaves, or is ended where it hangs
    kPurge,    // the programs in the cache are removed; reads nothing
  };
  Task task = Task::kStart;
  std::string programs{};  // Programs::name()
};

// One line, for `sh -c`, without quotes that any shell would mind.
std::string ScriptText(const NodeScript& script);
// The same as ssh wants it: for the shell of a login, whichever it is.
std::string ScriptCommand(const NodeScript& script);

// To start one. `options`: of `ssictl node start` (NodeStart in node_command.h),
// "--", and those of ssid; none has a blank in it.
std::string FirstLine(const proto::Key& key,
                      const std::vector<std::string>& options);
// To end one, or as the first of kStartFront: nothing secret.
std::string FirstLine(const std::vector<std::string>& options);

// "ssi-node HOST hello ready 6.1.0 10.0.0.1 40112 10.0.0.2 22".
struct NodeLine {
  enum class Word {
    kHello,   // ready|missing KERNEL, and what there is of the address from
              // which this was started, or $SSH_CONNECTION
    kPlace,   // PATH of ssictl, where it is not found by its name
    kSeen,    // NAME ADDRESS: ssid serves, and does not see the home yet
    kUp,      // NAME ADDRESS started|running|by-hand LACK...: the last two were
              // there before, and only of the first two `ssictl node` ends any;
              // LACK, for people, is what it has not and guests need
    kEnded,   // ssid is gone, or was not there, or by-hand
    kFailed,  // KIND TEXT...: for people
  };
  Word word = Word::kHello;
  std::string host;  // $SLURMD_NODENAME, or what the machine calls itself
  std::vector<std::string> rest;

  [[nodiscard]] std::string Rest(std::size_t from) const;  // with blanks
};
std::optional<NodeLine> ParseNodeLine(std::string_view line);
// Without the end of the line.
std::string FormatNodeLine(const NodeLine& line);

// What `ssictl node version` prints: programs that are installed on a node are
// used where this is the same as here.
std::string ProgramsVersion();

}  // namespace ssi::up

#endif  // SSI_UP_NODE_SCRIPT_H_
