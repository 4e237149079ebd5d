// Translates MOSIX and openMosix command lines (mosrun, migrate, mosctl) into
// ssirun and ssictl command lines. Called by bin/ssi-compat.cc, which executes
// the result.
#ifndef SSI_BIN_COMPAT_MOSIX_H_
#define SSI_BIN_COMPAT_MOSIX_H_

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace ssi::compat {

struct Node {
  std::string name;
  std::string address;  // HOST:PORT
  bool up = false;
};

// The nodes of a cluster, numbered from 1 in alphabetical order, so that all
// nodes agree on the numbers.
class Nodes {
 public:
  // The local node must come first.
  explicit Nodes(std::vector<Node> nodes);

  [[nodiscard]] const std::string& home() const { return home_; }
  // Finds a node by number, name or IP address. Returns null if there is none.
  [[nodiscard]] const Node* Find(const std::string& what) const;
  [[nodiscard]] std::optional<std::size_t> NumberOf(
      const std::string& name) const;
  // Expands a list such as "1-3,5" to names. Fails with kInvalid on an unknown
  // node.
  [[nodiscard]] Result<std::vector<std::string>> InList(
      const std::string& list) const;
  [[nodiscard]] const std::vector<Node>& all() const { return nodes_; }

 private:
  std::vector<Node> nodes_;
  std::string home_;
};

// An ssi program and its arguments.
using Command = std::vector<std::string>;

// `random`: picks one of the nodes of -j.
Result<Command> FromMosrun(const std::vector<std::string>& words,
                           const Nodes& nodes, std::size_t random);
Result<Command> FromMigrate(const std::vector<std::string>& words,
                            const Nodes& nodes);
// Translates a control command. Returns nullopt for others, such as queries.
std::optional<Command> FromMosctl(const std::string& word);

}  // namespace ssi::compat

#endif  // SSI_BIN_COMPAT_MOSIX_H_
