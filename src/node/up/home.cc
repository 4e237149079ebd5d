// Local setup for `ssictl up`: the cluster key and this machine's ssid.
#include "base/files.h"
#include "base/paths.h"
#include "node/up/cluster_up.h"
#include "node/up/daemon_options.h"
#include "node/up/key_check.h"
#include "node/up/replace_ssid.h"
#include "node/up/start_ssid.h"
#include "proto/version.h"

namespace ssi::up {

namespace {

// Returns what was outdated about `ssid` if it has been stopped, else "".
Result<std::string> CheckRunningHome(const RunningSsid& ssid,
                                     const proto::Key& key,
                                     const std::vector<std::string>& options,
                                     Outdated outdated, Report& report) {
  SSI_ASSIGN(const auto info, QueryNodeInfo(ssid));
  const Status same = CheckKeyOf(info.address(), key);
  if (!same && same.error().code == ErrorCode::kDenied) {
    return Fail(
        ErrorCode::kDenied,
        "the ssid running here uses a different key: stop it first (`ssictl "
        "local down` for a local cluster, otherwise `ssictl leave`)");
  }
  if (outdated == Outdated::kKeep || !IsStartedHere(ssid) ||
      IsStartedAsHost(ssid)) {
    return info.protocol() == proto::kVersion
               ? Result<std::string>("")
               : Fail(ErrorCode::kUnsupported,
                      "the ssid running here is ssi {}, and was not started by "
                      "`ssictl up` here: stop it first (`ssictl leave`); its "
                      "jobs keep running",
                      info.version());
  }
  const std::string what = WhatIsOutdated(ssid, info, options);
  const Status stopped =
      what.empty() ? Status()
                   : DrainAndStop(ssid, [&report](const std::string& text) {
                       report.Progress(text);
                     });
  return stopped ? Result<std::string>(what)
                 : std::unexpected(stopped.error().WithContext(
                       "the outdated ssid of this machine keeps running"));
}

std::vector<std::string> HomeArguments(
    const DaemonSettings& settings, OptionSource source,
    const std::vector<std::string>& running) {
  std::vector<std::string> own = {
      "--listen", fmt::format("0.0.0.0:{}", settings.port), "--accept-jobs"};
  if (source == OptionSource::kSaved && !running.empty()) {
    own = WithUserOptionsOf(running, own);
  } else {
    const auto given = ClusterWideOptions(settings.options);
    own.insert(own.end(), given.begin(), given.end());
  }
  const std::string login = LoginOptionOf(settings.options);
  return WithLoginOption(own, login.empty() ? LoginOptionOf(running) : login);
}

}  // namespace

Result<proto::Key> EnsureKey(Report& report) {
  SSI_ASSIGN(std::string path, DefaultKeyPath());
  auto key = proto::Key::Load(path);
  if (key || key.error().sys_errno != ENOENT) {
    return key;
  }
  auto directory = path.substr(0, path.rfind('/'));
  if (directory != path && !directory.empty()) {
    SSI_TRY(MakeMissingDirectories(directory));
  }
  SSI_ASSIGN(key, proto::Key::Generate(path));
  report.Line("created a new cluster key: " + path);
  return key;
}

Result<Home> EnsureHome(const proto::Key& key, const DaemonSettings& settings,
                        OptionSource source, Outdated outdated,
                        Report& report) {
  FileLockHooks hooks;
  hooks.on_no_locks = [&report](const std::string& path) {
    report.NoLocks(path);
  };
  SSI_ASSIGN(UniqueFd lock, LockStart(hooks));
  SSI_ASSIGN(auto ssid, FindSsid());
  const auto previous = ssid ? OptionsOf(*ssid) : std::vector<std::string>();
  const auto own = HomeArguments(settings, source, previous);
  SSI_ASSIGN(const std::string replaced,
             ssid ? CheckRunningHome(*ssid, key, own, outdated, report) : "");
  const bool was_there = ssid && replaced.empty();
  if (was_there && LoginOptionOf(own) != LoginOptionOf(previous)) {
    report.Failure(
        fmt::format("{} has no effect on the ssid that runs here; stop it "
                    "first (`ssictl leave`)",
                    LoginOptionOf(own)));
  }
  if (!was_there) {
    const Logout logout = QueryLogoutPolicy();
    if (const Status started = StartSsid(key, own, logout); !started) {
      return std::unexpected(
          StartAsBefore(key, previous)
              ? started.error().WithContext(
                    "the ssid of this machine keeps its previous options")
              : started.error());
    }
    if (logout == Logout::kKillsAll) {
      report.Line(
          "this machine: its ssid will be killed when you last log out "
          "(systemd's KillUserProcesses), unless you run `loginctl "
          "enable-linger`");
    }
    SSI_ASSIGN(ssid, FindSsid());
  }
  if (!ssid) {
    return Fail(ErrorCode::kGone, "ssid exited immediately; see {}/ssid.log",
                RuntimeDir());
  }
  SSI_ASSIGN(auto info, QueryNodeInfo(*ssid));
  report.Line(fmt::format("this machine: node {} is up{}", info.name(),
                          was_there ? " already"
                          : replaced.empty()
                              ? ""
                              : "; it replaced an ssid " + replaced));
  return Home{info.name(), info.incarnation(), info.address()};
}

}  // namespace ssi::up
