#include "node/up/saved_cluster.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <sstream>

#include "base/files.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "node/up/allocation.h"
#include "node/up/daemon_options.h"
#include "node/up/file_lock.h"

namespace ssi::up {

namespace {

constexpr std::string_view kFirstWords = "ssi cluster ";
constexpr unsigned kForm = 1;

using State = SavedCluster::State;
constexpr std::array<std::pair<State, std::string_view>, 4> kStates = {{
    {State::kNothing, "down"},
    {State::kMaybe, "maybe"},
    {State::kUp, "up"},
    {State::kByHand, "by-hand"},
}};

// Settings that differ from the defaults are "port=N option=WORD...".
std::string FormatSettings(const DaemonSettings& settings) {
  std::string text = fmt::format(" port={}", settings.port);
  for (const std::string& option : settings.options) {
    text += " option=" + EncodeWord(option);
  }
  return text;
}

void ParseSetting(const std::string& word, DaemonSettings& settings) {
  const std::string value = word.substr(word.find('=') + 1);
  if (word.starts_with("port=")) {
    settings = {ParseNumber<std::uint16_t>(value).value_or(0), {}};
  } else if (word.starts_with("option=")) {
    settings.options.push_back(DecodeWord(value));
  }
}

Result<SavedCluster::Node> ParseNode(std::istringstream& words,
                                     const DaemonSettings& defaults) {
  std::string word;
  words >> word;
  SSI_ASSIGN(auto hosts, ParseHosts(word));
  if (hosts.size() != 1) {
    return Fail(ErrorCode::kInvalid, "\"{}\" is not one host", word);
  }
  SavedCluster::Node node;
  node.host = hosts[0];
  node.settings = defaults;
  while (words >> word) {
    auto value = word.substr(std::min(word.find('='), word.size() - 1) + 1);
    if (word.starts_with("node=")) {
      node.name = value;
    } else if (word.starts_with("slots=")) {
      node.host.slots = ParseNumber<unsigned>(value).value_or(0);
    } else if (word.starts_with("state=")) {
      const auto* known = std::ranges::find(
          kStates, value, &std::pair<State, std::string_view>::second);
      node.state = known == kStates.end() ? State::kMaybe : known->first;
    } else {
      ParseSetting(word, node.settings);
    }
  }
  return node;
}

}  // namespace

SavedCluster::Node* SavedCluster::Find(const Host& host) {
  auto found = std::ranges::find_if(
      nodes, [&](const Node& node) { return node.host.SameAs(host); });
  return found == nodes.end() ? nullptr : &*found;
}

std::vector<Host> SavedCluster::hosts() const {
  std::vector<Host> all;
  all.reserve(nodes.size());
  for (const auto& node : nodes) {
    all.push_back(node.host);
  }
  return all;
}

void SavedCluster::Add(const std::vector<Host>& more) {
  for (const auto& host : more) {
    if (Node* known = Find(host)) {
      known->host.slots = host.slots != 0 ? host.slots : known->host.slots;
    } else {
      nodes.push_back({.host = host, .settings = defaults});
    }
  }
}

void SavedCluster::DropFailed(const std::vector<Host>& but) {
  std::erase_if(nodes, [&](const Node& node) {
    return node.state == State::kNothing &&
           std::ranges::none_of(
               but, [&](const Host& host) { return host.SameAs(node.host); });
  });
}

std::string FormatCluster(const SavedCluster& cluster) {
  std::string text = fmt::format("{}{}\nstate {}\n", kFirstWords, kForm,
                                 cluster.is_up ? "up" : "down");
  if (cluster.defaults.port != 0) {
    text += fmt::format("port {}\n", cluster.defaults.port);
  }
  if (!cluster.defaults.options.empty()) {
    text += "options";
    for (const std::string& option : cluster.defaults.options) {
      text += " " + EncodeWord(option);
    }
    text += "\n";
  }
  if (cluster.home != cluster.defaults) {
    text += "home" + FormatSettings(cluster.home) + "\n";
  }
  for (const auto& node : cluster.nodes) {
    text += "host " + FormatHost(node.host);
    if (node.host.slots != 0) {
      text += fmt::format(" slots={}", node.host.slots);
    }
    if (!node.name.empty()) {
      text += " node=" + node.name;
    }
    const auto* known = std::ranges::find(
        kStates, node.state, &std::pair<State, std::string_view>::first);
    text += fmt::format(
        " state={}{}\n", known->second,
        node.settings == cluster.defaults ? "" : FormatSettings(node.settings));
  }
  return text;
}

Result<SavedCluster> ParseCluster(std::string_view text) {
  std::istringstream lines{std::string(text)};
  std::string line;
  std::getline(lines, line);
  auto form = line.starts_with(kFirstWords)
                  ? ParseNumber<unsigned>(
                        std::string_view(line).substr(kFirstWords.size()))
                  : std::nullopt;
  if (!form || *form > kForm) {
    return Fail(form ? ErrorCode::kUnsupported : ErrorCode::kInvalid, "{}",
                form ? "it was written by a later release of ssi"
                     : "it is not a cluster file");
  }
  SavedCluster cluster;
  std::optional<DaemonSettings> home;
  while (std::getline(lines, line)) {
    std::istringstream words(line);
    std::string word;
    words >> word;
    if (word == "state") {
      words >> word;
      cluster.is_up = word == "up";
    } else if (word == "port") {
      words >> cluster.defaults.port;
    } else if (word == "options") {
      while (words >> word) {
        cluster.defaults.options.push_back(DecodeWord(word));
      }
    } else if (word == "home") {
      for (home.emplace(); words >> word;) {
        ParseSetting(word, *home);
      }
    } else if (word == "host") {
      SSI_ASSIGN(auto node, ParseNode(words, cluster.defaults));
      cluster.nodes.push_back(std::move(node));
    }
  }
  cluster.home = home.value_or(cluster.defaults);
  return cluster;
}

Result<std::string> ClusterPath() {
  // The cluster of a batch job does not outlive the job.
  SSI_ASSIGN(auto allocation, FindAllocation(CurrentBatchEnvironment()));
  if (allocation) {
    return fmt::format("{}/cluster-{}", RuntimeDir(), allocation->job);
  }
  SSI_ASSIGN(std::string directory, StateDir());
  return fmt::format("{}/cluster-{}", directory, HostName());
}

Result<SavedCluster> LoadCluster() {
  SSI_ASSIGN(std::string path, ClusterPath());
  auto text = ReadFile(path);
  if (!text) {
    return text.error().sys_errno == ENOENT
               ? Result<SavedCluster>(SavedCluster())
               : std::unexpected(text.error());
  }
  auto cluster = ParseCluster(*text);
  return cluster ? std::move(cluster)
                 : std::unexpected(cluster.error().WithContext(path));
}

Status SaveCluster(const SavedCluster& cluster) {
  SSI_ASSIGN(std::string path, ClusterPath());
  return WriteFileAtomically(path, FormatCluster(cluster), 0600);
}

Result<UniqueFd> LockCluster(Report& report) {
  SSI_ASSIGN(std::string path, ClusterPath());
  SSI_TRY(MakeMissingDirectories(path.substr(0, path.rfind('/'))));
  FileLockHooks hooks;
  hooks.on_wait = [&report] {
    report.Line("waiting for another ssictl up or down");
  };
  hooks.on_no_locks = [&report](const std::string& lock) {
    report.NoLocks(lock);
  };
  return AcquireFileLock(path + ".lock", hooks);
}

}  // namespace ssi::up
