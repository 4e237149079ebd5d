#include "ssictl_mount.h"

#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "base/paths.h"
#include "base/program_output.h"
#include "fs/mount/mount.h"
#include "node/control/control_client.h"
#include "node/control/printing.h"
#include "ssictl_ask.h"

namespace ssi {

namespace {

int Mount(const std::string& directory, bool foreground, bool allow_mmap) {
  std::error_code error;
  std::filesystem::create_directory(directory, error);
  mfs::MountOptions options;
  options.directory = std::filesystem::canonical(directory, error);
  if (error || !std::filesystem::is_directory(options.directory, error)) {
    return Complain(directory + " is not a directory, and cannot be created");
  }
  options.foreground = foreground;
  options.mappings =
      allow_mmap ? mfs::SharedMappings::kAll : mfs::SharedMappings::kOnlyExact;
  options.ask = [paths = ControlSocketPaths()](const wire::Request& request) {
    constexpr std::chrono::seconds kUsual{10};
    return AskDaemon(paths, request,
                     request.has_move() ? kSlowRequestTimeout : kUsual);
  };
  options.explain = WhyText;
  const auto mounted = mfs::Mount(std::move(options));
  return mounted ? 0 : Complain(mounted.error().message);
}

int Unmount(const std::string& directory) {
  const auto done = CaptureProgramOutput({"fusermount3", "-u", directory});
  if (!done) {
    return Complain(done.error().message);
  }
  return done->exit_status == 0
             ? 0
             : Complain(directory +
                        " cannot be unmounted: it is not mounted, or in use");
}

}  // namespace

void AddMount(CLI::App& app, int& status) {
  auto directory = std::make_shared<std::string>();
  auto foreground = std::make_shared<bool>(false);
  auto allow_mmap = std::make_shared<bool>(false);
  auto* mount = app.add_subcommand(
      "mount", "Mount the files of every node as DIR/NODE/path");
  mount
      ->add_option("DIR", *directory,
                   "An empty directory that you own, or a new one")
      ->required();
  mount->add_flag("--foreground", *foreground,
                  "Stay in the foreground until unmounted");
  mount->add_flag("--allow-mmap", *allow_mmap,
                  "Allow shared mappings of writable files, which miss the "
                  "changes made on their node");
  mount->callback([directory, foreground, allow_mmap, &status] {
    status = Mount(*directory, *foreground, *allow_mmap);
  });
  auto* unmount = app.add_subcommand("unmount", "Undo mount");
  unmount->add_option("DIR", *directory, "The mount point")->required();
  unmount->callback([directory, &status] { status = Unmount(*directory); });
}

}  // namespace ssi
