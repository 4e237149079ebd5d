// The options with which `ssictl up` starts ssid: converts the text of --ssid
// into arguments, selects those for the local node, and encodes them as words
// for the node script and the saved cluster.
#ifndef SSI_NODE_UP_DAEMON_OPTIONS_H_
#define SSI_NODE_UP_DAEMON_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

namespace ssi::up {

// Saved options yield to those of a running daemon: the state of release 0.1
// has only the last --ssid for all hosts.
enum class OptionSource : std::uint8_t { kGiven, kSaved };

// Splits `text` into arguments at blanks outside quotes. Options may omit their
// dashes, as in "no-guests owner=share". A word is a value if the previous word
// is an option that takes one and was written with dashes and without "=".
std::vector<std::string> DaemonArguments(const std::string& text);

// Returns the options that concern the whole cluster. The others describe the
// resources of a host, and do not apply to the local node.
std::vector<std::string> ClusterWideOptions(
    const std::vector<std::string>& options);

// Returns "--login-node" or "--no-login-node" if `options` has one, or else "".
std::string LoginOptionOf(const std::vector<std::string>& options);
// Returns `options` with `login` in place of that.
std::vector<std::string> WithLoginOption(std::vector<std::string> options,
                                         const std::string& login);

// Returns `options` without --config, whose file may exist only on the hosts.
std::vector<std::string> WithoutConfigFile(std::vector<std::string> options);

// Returns the arguments that `ssictl up` has `generated` for a daemon, followed
// by those on the command line `running` that came from --ssid.
std::vector<std::string> WithUserOptionsOf(
    const std::vector<std::string>& running,
    std::vector<std::string> generated);

// Percent-encodes white space and "%", so that an argument is one word.
std::string EncodeWord(const std::string& argument);
std::string DecodeWord(std::string word);

}  // namespace ssi::up

#endif  // SSI_NODE_UP_DAEMON_OPTIONS_H_
