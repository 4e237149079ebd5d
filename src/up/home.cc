// Local setup for `ssictl up`: the cluster key and this machine's ssid.
#include "base/files.h"
#include "base/paths.h"
#include "up/cluster_up.h"
#include "up/key_check.h"
#include "up/start_ssid.h"

namespace ssi::up {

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

Result<Home> EnsureHome(const proto::Key& key, std::uint16_t port,
                        Report& report) {
  FileLockHooks hooks;
  hooks.on_no_locks = [&report](const std::string& path) {
    report.NoLocks(path);
  };
  SSI_ASSIGN(UniqueFd lock, LockStart(hooks));
  SSI_ASSIGN(auto ssid, FindSsid());
  const bool was_there = ssid.has_value();
  if (!was_there) {
    const Logout logout = QueryLogoutPolicy();
    SSI_TRY(
        StartSsid(key, {"--listen", fmt::format("0.0.0.0:{}", port)}, logout));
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
  if (was_there) {
    auto same = CheckKeyOf(info.address(), key);
    if (!same && same.error().code == ErrorCode::kDenied) {
      return Fail(
          ErrorCode::kDenied,
          "the ssid running here uses a different key: stop it first (`ssictl "
          "local down` for a local cluster, otherwise `ssictl leave`)");
    }
  }
  report.Line(fmt::format("this machine: node {} {}", info.name(),
                          was_there ? "is up already" : "is up"));
  return Home{info.name(), info.incarnation(), info.address()};
}

}  // namespace ssi::up
