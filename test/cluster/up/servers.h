// Unprivileged sshd instances for the tests of `ssictl up`. All run on this
// machine, each with its own port and directories. test/hosts simulates
// separate machines.
#ifndef SSI_TEST_CLUSTER_UP_SERVERS_H_
#define SSI_TEST_CLUSTER_UP_SERVERS_H_

#include <memory>
#include <string>
#include <vector>

#include "support/child.h"

namespace ssi::test {

class Servers {
 public:
  // Skips the test if sshd is not installed.
  explicit Servers(const std::vector<std::string>& names);
  // Fails the test if a process is left on any server.
  ~Servers();
  Servers(const Servers&) = delete;
  Servers& operator=(const Servers&) = delete;
  Servers(Servers&&) = delete;
  Servers& operator=(Servers&&) = delete;

  // Prepares a command for the client side, with ssh configured.
  [[nodiscard]] Spawn AtHome(std::vector<std::string> command) const;
  [[nodiscard]] Output Ssictl(
      std::vector<std::string> arguments,
      std::chrono::milliseconds limit = std::chrono::seconds(60)) const;

  // Returns the pid of a server's ssid, or 0. "home" is the client side.
  [[nodiscard]] pid_t SsidOf(const std::string& name) const;
  // Returns the server's directory, which contains cache/ and run/.
  [[nodiscard]] std::string DirectoryOf(const std::string& name) const {
    return directory_.path() + "/" + name;
  }

 private:
  struct Server {
    std::string name;
    unsigned port;
    std::unique_ptr<Child> process;
  };

  void MakeKeys() const;
  void WriteSshConfig() const;
  void Start(const std::string& name);

  TemporaryDirectory directory_;
  std::vector<Server> servers_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_UP_SERVERS_H_
