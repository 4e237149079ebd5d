#include "node/up/node_choice.h"

#include "node/membership/gossip_wire.h"
#include "node/membership/reachable_address.h"

namespace ssi::up {

namespace {

// Indexes into the `hello` fields, after ready|missing and the kernel version.
constexpr std::size_t kFrom = 2;
constexpr std::size_t kTo = 4;

std::string InBrackets(const std::string& address) {
  return address.find(':') == std::string::npos ? address : "[" + address + "]";
}

}  // namespace

LoginEndpoints EndpointsOf(const NodeLine& hello) {
  // srun provides only the source address.
  auto at = [&hello](std::size_t i) {
    return i < hello.rest.size() ? InBrackets(hello.rest[i]) : "";
  };
  return {at(kFrom), at(kTo)};
}

std::string ChooseNodeName(const NodeLine& hello, const Host& host,
                           const std::set<std::string>& taken) {
  for (const auto& name : {hello.host, host.name}) {
    if (IsNodeName(name) && !taken.contains(name)) {
      return name;
    }
  }
  for (unsigned number = 2;; ++number) {
    auto name = fmt::format("{}-{}", hello.host, number);
    if (!taken.contains(name)) {
      return name;
    }
  }
}

std::vector<std::string> OptionsFor(const SavedCluster::Node& node,
                                    OptionSource source, const NodeLine& hello,
                                    const Home& home) {
  const LoginEndpoints endpoints = EndpointsOf(hello);
  std::vector<std::string> options = {
      "--known",
      node.state == SavedCluster::State::kUp ? "true" : "false",
      "--home",
      home.name,
      "--home-started",
      std::to_string(home.incarnation),
      "--",
      "--name",
      node.name,
      "--listen",
      fmt::format("{}:{}", endpoints.to.starts_with('[') ? "[::]" : "0.0.0.0",
                  node.settings.port),
      "--accept-jobs"};
  if (!endpoints.from.empty()) {
    options.insert(options.end(),
                   {"--join", Reachable(home.address, endpoints.from)});
  }
  if (node.host.slots != 0) {
    options.insert(options.end(),
                   {"--max-guests", std::to_string(node.host.slots)});
  }
  options.insert(options.end(), node.settings.options.begin(),
                 node.settings.options.end());
  if (source == OptionSource::kSaved) {
    options.insert(options.begin(),
                   {"--saved", std::to_string(node.settings.options.size())});
  }
  return options;
}

}  // namespace ssi::up
