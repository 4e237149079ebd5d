#include "node/up/replace_ssid.h"

#include <algorithm>
#include <sstream>

#include "balancer/switches.h"
#include "base/clock.h"
#include "base/paths.h"
#include "base/version.h"
#include "node/control/control_client.h"
#include "process/procfs/proc_files.h"
#include "proto/version.h"

namespace ssi::up {

namespace {

using namespace std::chrono_literals;

// The wait ends when no process has arrived at home for this long.
constexpr Nanos kStallLimit = 10min;
constexpr std::chrono::seconds kReportEvery{2};

std::vector<std::string> LastingOptions(const std::vector<std::string>& all) {
  std::vector<std::string> lasting;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::string& word = all[i];
    const bool has_value = i + 1 < all.size();
    if (has_value && word == "--listen") {
      const std::string& address = all[++i];
      lasting.push_back(address.substr(address.rfind(':') + 1));
    } else if (has_value && (word == "--join" || word == "--name" ||
                             word == "--key" || word == "--ready-fd")) {
      ++i;
    } else if (word != "--foreground") {
      lasting.push_back(word);
    }
  }
  return lasting;
}

// Sends a request that evacuates processes, and waits until all are at home.
// The daemon goes on with it when the connection closes.
Status Evacuate(const wire::Request& request,
                const std::function<void(const std::string&)>& on_wait) {
  const SystemClock clock;
  Nanos progress_at = clock.Monotonic();
  std::vector<std::string> away;
  auto note = [&](const wire::Response& response) {
    const auto& stayed = response.departure().stayed();
    if (static_cast<std::size_t>(stayed.size()) < away.size()) {
      progress_at = clock.Monotonic();
    }
    away.assign(stayed.begin(), stayed.end());
  };
  while (clock.Monotonic() - progress_at < kStallLimit) {
    const Nanos asked_at = clock.Monotonic();
    const auto last =
        AskDaemon(ControlSocketPaths(), request, kReportEvery, note);
    if (last) {
      note(*last);
      break;
    }
    if (clock.Monotonic() - asked_at < kReportEvery) {
      return std::unexpected(last.error());
    }
    on_wait(fmt::format("waiting for {} to return home",
                        away.size() == 1
                            ? away.front()
                            : fmt::format("{} processes", away.size())));
  }
  return away.empty() && clock.Monotonic() - progress_at < kStallLimit
             ? Status()
             : Fail(ErrorCode::kRetry, "{} did not return home",
                    away.empty() ? "a process" : away.front());
}

// Returns the switches of the local node, which is listed first.
Result<std::uint32_t> OwnSwitches() {
  wire::Request request;
  request.mutable_nodes();
  SSI_ASSIGN(const auto answer, AskDaemon(ControlSocketPaths(), request));
  return answer.nodes().nodes().empty()
             ? 0
             : answer.nodes().nodes(0).load().switches();
}

}  // namespace

std::vector<std::string> OptionsOf(const RunningSsid& ssid) {
  std::istringstream line(ReadProc(HostPid{ssid.pid}, "cmdline").value_or(""));
  std::vector<std::string> options;
  std::string word;
  for (std::getline(line, word, '\0'); std::getline(line, word, '\0');) {
    options.push_back(word);
  }
  return options;
}

bool AreSameOptions(const std::vector<std::string>& one,
                    const std::vector<std::string>& other) {
  return LastingOptions(one) == LastingOptions(other);
}

bool IsStartedAsHost(const RunningSsid& ssid) {
  return std::ranges::contains(OptionsOf(ssid), "--name");
}

bool IsOtherRelease(const wire::NodeInfo& info) {
  return info.version() != SSI_VERSION || info.protocol() != proto::kVersion;
}

std::string WhatIsOutdated(const RunningSsid& ssid, const wire::NodeInfo& info,
                           const std::vector<std::string>& options) {
  if (IsOtherRelease(info)) {
    return "of ssi " + info.version();
  }
  const auto running = OptionsOf(ssid);
  return running.empty() || AreSameOptions(running, options)
             ? ""
             : "with other options";
}

bool StartAsBefore(const proto::Key& key, std::vector<std::string> previous) {
  if (previous.size() < 2) {
    return false;
  }
  previous.erase(previous.begin(), previous.begin() + 2);  // "--key -"
  return StartSsid(key, previous, QueryLogoutPolicy()).has_value();
}

Status DrainAndStop(const RunningSsid& ssid,
                    const std::function<void(const std::string&)>& on_wait) {
  SSI_ASSIGN(const std::uint32_t before, OwnSwitches());
  wire::Request expel;
  expel.mutable_expel();
  wire::Request bring;
  bring.mutable_bring();
  Status drained = Evacuate(expel, on_wait);
  drained = drained ? Evacuate(bring, on_wait) : drained;
  if (!drained) {
    wire::Request undo;
    undo.mutable_switches()->set_off(
        ~before & (balancer::kNoGuests | balancer::kLocalStay));
    (void)AskDaemon(ControlSocketPaths(), undo);
    return drained;
  }
  constexpr double kLeaveSeconds = 20;
  return EndSsid(ssid, kLeaveSeconds);
}

}  // namespace ssi::up
