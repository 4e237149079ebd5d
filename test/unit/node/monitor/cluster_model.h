// Builds sample cluster states (Model) for ssimon's key and screen tests in
// this directory.
#ifndef SSI_TEST_UNIT_NODE_MONITOR_CLUSTER_MODEL_H_
#define SSI_TEST_UNIT_NODE_MONITOR_CLUSTER_MODEL_H_

#include <string>

#include "node/monitor/model.h"

namespace ssi::monitor {

inline wire::NodeStatus& AddNode(Model& model, const std::string& name,
                                 int cpus, double runnable) {
  auto& node = *model.nodes.add_nodes();
  node.mutable_info()->set_name(name);
  for (int cpu = 0; cpu < cpus; ++cpu) {
    node.mutable_info()->add_cpus(static_cast<unsigned>(cpu));
  }
  node.mutable_info()->set_memory_total(8ULL << 30);
  node.mutable_load()->set_memory_free(6ULL << 30);
  node.mutable_load()->set_runnable(runnable);
  node.mutable_load()->set_speed(1);
  node.set_state("up");
  return node;
}

inline wire::ProcessStatus& AddProcess(Model& model, int pid,
                                       const std::string& where, double cpu,
                                       const std::string& command) {
  auto& process = *model.processes.add_processes();
  process.set_pid(pid);
  process.set_home("n1");
  process.set_where(where);
  process.set_state(where == "n1" ? "home" : "away");
  process.set_cpu(cpu);
  process.set_memory(3ULL << 20);
  process.set_command(command);
  return process;
}

// Three nodes, of which one is down; two processes and a guest.
inline Model SmallCluster() {
  Model model;
  AddNode(model, "n1", 2, 1).mutable_load()->set_owner(0.5);
  auto& busy = AddNode(model, "n2", 4, 4.25);
  busy.mutable_load()->set_guests(1);
  busy.mutable_load()->set_speed(1.5);
  busy.mutable_load()->set_memory_free(0);
  busy.add_switches("owner");
  busy.set_age(1.2);
  auto& down = AddNode(model, "n3", 2, 0);
  down.set_state("down");
  down.set_reason("does not answer");
  AddProcess(model, 101, "n1", 0.125, "sh -c make all").set_steered(true);
  auto& away = AddProcess(model, 102, "n2", 0.99, "mawk BEGIN { loop }");
  away.set_hops(3);
  away.set_calls_per_second(17.4);
  auto& guest = AddProcess(model, 77, "n1", 0.5, "xz -9 big");
  guest.set_home("n2");
  guest.set_guest(true);
  FixSelection(model);
  return model;
}

}  // namespace ssi::monitor

#endif  // SSI_TEST_UNIT_NODE_MONITOR_CLUSTER_MODEL_H_
