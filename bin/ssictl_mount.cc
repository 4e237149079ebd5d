#include "ssictl_mount.h"

#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "base/ask_program.h"
#include "base/paths.h"
#include "mfs/mount.h"
#include "node/control/control_client.h"
#include "ssictl_ask.h"

namespace ssi {

namespace {

int Mount(const std::string& folder, bool foreground) {
  std::error_code error;
  mfs::MountOptions options;
  options.folder = std::filesystem::canonical(folder, error);
  if (error || !std::filesystem::is_directory(options.folder, error)) {
    return Complain(folder + " is no folder: make it first (mkdir)");
  }
  options.foreground = foreground;
  options.ask = [paths = ControlSocketPaths()](const wire::Request& request) {
    constexpr std::chrono::seconds kUsual{10};
    return AskDaemon(paths, request, request.has_move() ? kLongest : kUsual);
  };
  const auto mounted = mfs::Mount(std::move(options));
  return mounted ? 0 : Complain(mounted.error().message);
}

int Unmount(const std::string& folder) {
  const auto done = AskProgram({"fusermount3", "-u", folder});
  if (!done) {
    return Complain(done.error().message);
  }
  return done->exit_status == 0
             ? 0
             : Complain(folder +
                        " is not unmounted: nothing is mounted there, or some "
                        "program uses it");
}

}  // namespace

void AddMount(CLI::App& app, int& status) {
  auto folder = std::make_shared<std::string>();
  auto foreground = std::make_shared<bool>(false);
  auto* mount = app.add_subcommand(
      "mount",
      "Show the files of every node below a folder, as FOLDER/NODE/path");
  mount->add_option("FOLDER", *folder, "An empty one of yours")->required();
  mount->add_flag("--foreground", *foreground, "Stay until it is unmounted");
  mount->callback(
      [folder, foreground, &status] { status = Mount(*folder, *foreground); });
  auto* unmount = app.add_subcommand("unmount", "End that");
  unmount->add_option("FOLDER", *folder, "Of ssictl mount")->required();
  unmount->callback([folder, &status] { status = Unmount(*folder); });
}

}  // namespace ssi
