// Simulated machines, created by scripts/hosts, with their own addresses and
// directories and a configurable network. Used by the tests in test/hosts.
// Needs root.
#ifndef SSI_TEST_HOSTS_HOSTS_H_
#define SSI_TEST_HOSTS_HOSTS_H_

#include <chrono>
#include <string>
#include <vector>

#include "support/child.h"

namespace ssi::test {

class Hosts {
 public:
  // Skips the test if the hosts cannot be created.
  explicit Hosts(const std::vector<std::string>& names);
  ~Hosts();
  Hosts(const Hosts&) = delete;
  Hosts& operator=(const Hosts&) = delete;
  Hosts(Hosts&&) = delete;
  Hosts& operator=(Hosts&&) = delete;

  // Runs `scripts/hosts` with these arguments, which must succeed.
  std::string Do(std::vector<std::string> words) const;
  // Prepares a shell command on `host`, which may name a user, as in "root@b".
  [[nodiscard]] Spawn On(const std::string& host,
                         const std::string& line) const;
  [[nodiscard]] Output Run(
      const std::string& host, const std::string& line,
      std::chrono::milliseconds limit = std::chrono::seconds(60)) const;
  // Like Run(), but requires success and returns the output.
  std::string Must(const std::string& host, const std::string& line) const;

  // ---- seen from outside the hosts
  // Returns the pid of the host's init in the test's pid namespace.
  [[nodiscard]] pid_t InitOf(const std::string& host) const;
  // Returns the pid of the host's ssid, or 0.
  [[nodiscard]] pid_t SsidOf(const std::string& host) const;
  // Returns whether a process called `name` runs below the host's ssid.
  [[nodiscard]] bool IsOn(const std::string& host,
                          const std::string& name) const;
  [[nodiscard]] std::string Read(const std::string& host,
                                 const std::string& path) const;

 private:
  [[nodiscard]] Spawn Script(std::vector<std::string> words) const;

  std::string name_;
};

// Hosts joined by `ssictl up` on the first one, without automatic migration.
class HostCluster : public Hosts {
 public:
  explicit HostCluster(const std::vector<std::string>& names);
};

}  // namespace ssi::test

#endif  // SSI_TEST_HOSTS_HOSTS_H_
