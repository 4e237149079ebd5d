#ifndef SSI_UP_HOST_SESSION_H_
#define SSI_UP_HOST_SESSION_H_

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/loop.h"
#include "up/host_list.h"
#include "up/node_script.h"
#include "up/ssh_session.h"
#include "up/ssh_command.h"

namespace ssi::up {

// What a visit is for.
struct HostTask {
  NodeScript script{};
  // The line that the script reads, once it has said `hello`.
  std::function<std::string(const Host&, const NodeLine& hello)> first_line{};
  // The programs, asked for where a host lacks them.
  std::function<Result<std::shared_ptr<const std::string>>()> parcel{};
  std::function<void(const Host&, const NodeLine& hello, const NodeLine& seen)>
      on_seen{};
  // A host that says nothing for so long, and takes nothing, is given up.
  std::chrono::seconds patience{30};
};

// What came of it: the last line of the script, or why there is none.
struct Outcome {
  std::optional<NodeLine> line{};
  bool began = false;  // the script has read its line: something may run there
  SshTrouble trouble{};
  std::string ssictl = "ssictl";  // as its user has to type it there
};

// One run of the script on a host, by ssh.
//
// Owner:   the tour.
// Threads: the loop's.
// `done` comes once, from the loop, and may destroy the visit.
class HostSession {
 public:
  using Done = std::function<void(Outcome)>;

  // A user whom ssh may ask has all the time that he needs.
  HostSession(Loop& loop, const Host& host, const HostTask& task, const SshUse& use,
        Done done);
  // What it is at, for people: "connecting", "copying 40 %".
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
  std::string strange_;           // the last line that is not the script's
  std::string place_;             // of ssictl, if it was told
  std::size_t to_send_ = 0;
};

}  // namespace ssi::up

#endif  // SSI_UP_HOST_SESSION_H_
