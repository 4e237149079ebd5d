#include "fs/mount/control_tree.h"

#include <cerrno>

#include <catch2/catch.hpp>

namespace ssi::mfs {
namespace {

// Two nodes, and a process of the first one's that may only go to the second.
class Cluster {
 public:
  Result<wire::Response> Answer(const wire::Request& request) {
    wire::Response response;
    if (request.has_nodes()) {
      for (const char* name : {"n1", "n2"}) {
        auto& node = *response.mutable_nodes()->add_nodes();
        node.mutable_info()->set_name(name);
        node.set_state("up");
        node.mutable_load()->set_runnable(1.5);
      }
    } else if (request.has_processes()) {
      auto& process = *response.mutable_processes()->add_processes();
      process.set_pid(7);
      process.set_command("sleep 1");
      process.set_where(where);
      auto& guest = *response.mutable_processes()->add_processes();
      guest.set_pid(8);
      guest.set_guest(true);
    } else if (request.has_move()) {
      const std::string& to = request.move().node();
      const bool moved = to == "n2" || to.empty();
      response.mutable_move()->set_outcome(moved ? wire::MoveResponse::MOVED
                                                 : wire::MoveResponse::STAYED);
      where = !moved ? where : to.empty() ? "n1" : to;
    }
    return response;
  }
  std::string where = "n1";
};

std::string Explain(const wire::WhyResponse& /*why*/) {
  return "because\n";
}

int ErrorOf(const auto& result) {
  return result ? 0 : result.error().sys_errno;
}

TEST_CASE("the cluster is a tree of small files") {
  Cluster cluster;
  const ControlTree tree(
      [&](const wire::Request& request) { return cluster.Answer(request); },
      Explain);
  using Kind = ControlTree::Kind;
  using Names = std::vector<std::string>;

  CHECK(*tree.List("") == Names{"locks", "nodes", "processes"});
  CHECK(*tree.List("nodes") == Names{"n1", "n2"});
  CHECK(*tree.List("processes") == Names{"7"});
  CHECK(*tree.Read("nodes/n2/state") == "up\n");
  CHECK(*tree.Read("nodes/n2/load") == "1.50\n");
  CHECK(*tree.Read("processes/7/command") == "sleep 1\n");
  CHECK(*tree.Read("processes/7/why") == "because\n");
  CHECK(*tree.Look("nodes/n1") == Kind::kDirectory);
  CHECK(*tree.Look("nodes/n1/load") == Kind::kText);
  CHECK(*tree.Look("processes/7/goto") == Kind::kCommand);

  for (const char* none : {"other", "nodes/n3", "nodes/n1/none",
                           "nodes/n1/load/x", "processes/8", "processes/x"}) {
    INFO(none);
    CHECK(ErrorOf(tree.Look(none)) == ENOENT);
  }
  CHECK(ErrorOf(tree.Read("nodes/n3/load")) == ENOENT);
  CHECK(ErrorOf(tree.Read("nodes/n1")) == EISDIR);
}

TEST_CASE("writing a node's name migrates a process there") {
  Cluster cluster;
  const ControlTree tree(
      [&](const wire::Request& request) { return cluster.Answer(request); },
      Explain);
  CHECK(tree.Write("processes/7/goto", " n2\n"));
  CHECK(*tree.Read("processes/7/where") == "n2\n");
  CHECK(tree.Write("processes/7/goto", "home\n"));
  CHECK(*tree.Read("processes/7/where") == "n1\n");
  CHECK(ErrorOf(tree.Write("processes/7/goto", "n9\n")) == EBUSY);
  CHECK(ErrorOf(tree.Write("processes/7/goto", "\n")) == EINVAL);
  CHECK(ErrorOf(tree.Write("processes/7/where", "n2\n")) == EACCES);
}

}  // namespace
}  // namespace ssi::mfs
