#include "node/web/picture.h"

#include <cmath>
#include <memory>
#include <utility>

#include <google/protobuf/util/json_util.h>

namespace ssi::web {

namespace {

constexpr int kMaxMovesShown = 100;

double Rounded(double value) {
  constexpr double kSteps = 1000;
  return std::round(value * kSteps) / kSteps;
}

void TrimNode(wire::NodeStatus& node) {
  node.mutable_info()->clear_cpu_features();
  node.clear_dropped();
  auto& load = *node.mutable_load();
  load.set_load(Rounded(load.load()));
  load.set_runnable(Rounded(load.runnable()));
  load.set_owner(Rounded(load.owner()));
  load.set_speed(Rounded(load.speed()));
  load.clear_cpu_pressure();
  load.clear_memory_pressure();
  node.set_age(Rounded(node.age()));
}

void TrimProcess(wire::ProcessStatus& process) {
  process.set_cpu(Rounded(process.cpu()));
  process.clear_home_calls();
  process.clear_came_home();
  process.clear_cpu_home();
  process.clear_cpu_away();
  process.clear_busy_away();
  process.clear_cpu_age();
  process.clear_host_pid();
  process.clear_last();
  process.clear_stats();
  process.clear_calls_per_second();
}

template <typename Items>
void Append(Items& from, Items& to) {
  for (auto& item : from) {
    *to.Add() = std::move(item);
  }
}

}  // namespace

std::vector<wire::Request> RequestsFor(Scope scope) {
  bool all = scope == Scope::kCluster;
  std::vector<wire::Request> questions(4);
  questions[0].mutable_nodes();
  questions[1].mutable_processes()->set_all(all);
  questions[2].mutable_jobs()->set_all(all);
  questions[3].mutable_moves()->set_all(all);
  return questions;
}

void TakeAnswer(wire::Response response, wire::Picture& picture) {
  if (response.has_nodes()) {
    Append(*response.mutable_nodes()->mutable_nodes(),
           *picture.mutable_nodes());
    Append(*response.mutable_nodes()->mutable_pools(),
           *picture.mutable_pools());
  } else if (response.has_processes()) {
    auto& processes = *response.mutable_processes();
    Append(*processes.mutable_processes(), *picture.mutable_processes());
    // A node that misses this request also misses the others, so list it only
    // here.
    Append(*processes.mutable_unheard(), *picture.mutable_unheard());
  } else if (response.has_jobs()) {
    Append(*response.mutable_jobs()->mutable_jobs(), *picture.mutable_jobs());
    Append(*response.mutable_jobs()->mutable_batches(),
           *picture.mutable_batches());
  } else if (response.has_moves()) {
    Append(*response.mutable_moves()->mutable_moves(),
           *picture.mutable_moves());
    *picture.mutable_totals() = response.moves().totals();
  }
}

void Gather(const Ask& ask, Scope scope,
            std::function<void(wire::Picture)> done) {
  struct Gathering {
    wire::Picture picture;
    std::size_t missing = 0;
    std::function<void(wire::Picture)> done;
  };
  auto questions = RequestsFor(scope);
  auto gathering = std::make_shared<Gathering>();
  gathering->missing = questions.size();
  gathering->done = std::move(done);
  for (const auto& question : questions) {
    ask(question, [gathering](wire::Response response) {
      TakeAnswer(std::move(response), gathering->picture);
      if (--gathering->missing == 0) {
        gathering->done(std::move(gathering->picture));
      }
    });
  }
}

void Trim(wire::Picture& picture) {
  for (auto& node : *picture.mutable_nodes()) {
    TrimNode(node);
  }
  for (auto& process : *picture.mutable_processes()) {
    TrimProcess(process);
  }
  auto& moves = *picture.mutable_moves();
  if (moves.size() > kMaxMovesShown) {
    moves.DeleteSubrange(0, moves.size() - kMaxMovesShown);
  }
  picture.clear_totals();
}

std::string ShortJson(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string text;
  (void)google::protobuf::util::MessageToJsonString(message, &text, options);
  return text;
}

}  // namespace ssi::web
