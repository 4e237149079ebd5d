// Runs the node script (node_script.h) on one host over ssh and drives its line
// protocol. Used by FanOut.
#ifndef SSI_NODE_UP_HOST_SESSION_H_
#define SSI_NODE_UP_HOST_SESSION_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/loop.h"
#include "node/up/host_list.h"
#include "node/up/node_script.h"
#include "node/up/ssh_command.h"
#include "node/up/ssh_session.h"

namespace ssi::up {

// The work to do on a host.
struct HostTask {
  NodeScript script{};
  // Returns the line to send after the script's `hello`.
  std::function<std::string(const Host&, const NodeLine& hello)> first_line{};
  // Returns the program archive. Called only if a host lacks the programs.
  std::function<Result<std::shared_ptr<const std::string>>()> parcel{};
  std::function<void(const Host&, const NodeLine& hello, const NodeLine& seen)>
      on_seen{};
  // A host times out if it neither writes nor reads for this long.
  std::chrono::seconds patience{30};
};

// The script's final line, or the reason why there is none.
struct Outcome {
  std::optional<NodeLine> line{};
  bool began = false;  // the script got its input, so an ssid may be running
  SshFailure trouble{};
  std::string ssictl = "ssictl";  // how to invoke ssictl on the host
};

// `done` runs once, from the loop, and may destroy the session.
//
// Owner:   FanOut.
// Threads: event loop thread only.
class HostSession {
 public:
  using Done = std::function<void(Outcome)>;

  // The login has no timeout if ssh may prompt the user.
  HostSession(Loop& loop, const Host& host, const HostTask& task,
              const SshOptions& use, Done done);
  // Returns the current step for display, such as "logging in".
  [[nodiscard]] std::string Step() const;
  [[nodiscard]] bool is_logged_in() const { return hello_.has_value(); }

 private:
  void OnLine(const std::string& text);
  void OnHello(const NodeLine& line);
  void OnEnd(const std::string& errors);
  void OnSilence();
  void Await(std::chrono::seconds limit);
  void End(Outcome outcome);

  const Host& host_;
  const HostTask& task_;
  Done done_;
  Timer limit_;
  std::unique_ptr<SshSession> ssh_;
  std::optional<NodeLine> hello_;
  std::optional<NodeLine> last_;  // up, ended or failed
  std::string last_other_line_;   // last output line not from the script
  std::string ssictl_path_;       // path of ssictl, if reported
  std::string busy_with_;
  std::size_t to_send_ = 0;
};

}  // namespace ssi::up

#endif  // SSI_NODE_UP_HOST_SESSION_H_
