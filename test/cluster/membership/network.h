// A virtual network for partition_test.cc. Each machine is a network namespace
// with a veth pair to a bridge. All are in one user namespace, so no privilege
// is needed.
#ifndef SSI_TEST_CLUSTER_MEMBERSHIP_NETWORK_H_
#define SSI_TEST_CLUSTER_MEMBERSHIP_NETWORK_H_

#include <memory>
#include <string>
#include <vector>

#include "cluster/membership/views.h"
#include "support/child.h"

namespace ssi::test {

class Network {
 public:
  // Machines 1 to `machines`, at 10.9.0.1 and so on.
  explicit Network(unsigned machines);

  // Starts `spawn` on a machine.
  Child Start(unsigned machine, Spawn spawn) const;
  // Puts a machine on the other of two switches, or back.
  void Move(unsigned machine, bool other_switch) const;

 private:
  // A process that keeps a namespace alive.
  struct NamespaceHolder {
    std::unique_ptr<Child> process;
    std::string pid;
  };
  [[nodiscard]] std::vector<std::string> Inside(
      const NamespaceHolder& keeper) const;
  void Run(const NamespaceHolder& keeper, const std::string& script) const;

  TemporaryDirectory directory_;
  NamespaceHolder switches_;
  std::vector<NamespaceHolder> machines_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_MEMBERSHIP_NETWORK_H_
