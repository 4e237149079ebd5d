// Ssh servers for tests of `ssictl up` by anybody: all are this machine, at
// ports and with folders of their own. Machines are in test/hosts.
#ifndef SSI_TEST_CLUSTER_UP_SERVERS_H_
#define SSI_TEST_CLUSTER_UP_SERVERS_H_

#include <memory>
#include <string>
#include <vector>

#include "support/child.h"

namespace ssi::test {

class Servers {
 public:
  // Skips the test where there is no sshd.
  explicit Servers(const std::vector<std::string>& names);
  // Fails the test if anything runs on one.
  ~Servers();
  Servers(const Servers&) = delete;
  Servers& operator=(const Servers&) = delete;
  Servers(Servers&&) = delete;
  Servers& operator=(Servers&&) = delete;

  // Where no server is, with ssh set up.
  [[nodiscard]] Spawn AtHome(std::vector<std::string> command) const;
  [[nodiscard]] Output Ssictl(
      std::vector<std::string> arguments,
      std::chrono::milliseconds limit = std::chrono::seconds(60)) const;

  // The ssid of one; 0: none. "home" is where no server is.
  [[nodiscard]] pid_t SsidOf(const std::string& name) const;
  // Its own folder: cache/, run/.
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
