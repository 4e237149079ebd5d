#include "fs/shared/file_origin.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "base/file_system_types.h"
#include "base/mounts.h"
#include "base/path_names.h"
#include "base/this_machine.h"

namespace ssi {

namespace {

std::string_view WithoutFinalSlash(std::string_view path) {
  return path.ends_with('/') ? path.substr(0, path.size() - 1) : path;
}

// Nodes may name one server with and without its domain.
std::string NameOnServer(std::string_view host, std::string_view path) {
  const bool is_address =
      host.find_first_not_of("0123456789.") == std::string_view::npos;
  return fmt::format("nfs {}:{}",
                     is_address ? host : host.substr(0, host.find('.')),
                     WithoutFinalSlash(path));
}

}  // namespace

MachineNames MachineNames::OfThisMachine() {
  return {BootId(), HostName()};
}

bool FileOrigin::IsSameAs(const FileOrigin& other) const {
  return !name.empty() && !other.name.empty() &&
         (name == other.name || name == other.exported_as ||
          exported_as == other.name);
}

FileOrigin OriginOf(const MountedFileSystem& mount, const std::string& path,
                    const MachineNames& machine) {
  const std::string inside = fmt::format(
      "{}{}", WithoutFinalSlash(mount.root),
      WithoutFinalSlash(path).substr(WithoutFinalSlash(mount.point).size()));
  const std::string_view source = WithoutFinalSlash(mount.source);
  const std::size_t colon = mount.source.find(":/");
  if (mount.type.starts_with("nfs") && NamesServer(mount.source) &&
      colon != std::string::npos) {
    return {NameOnServer(source.substr(0, colon),
                         std::string(source.substr(colon + 1)) + inside)};
  }
  // The source of GPFS or BeeGFS names no server, but is the same on all nodes.
  using Sharing = FileSystemType::Sharing;
  const Sharing sharing = FindFileSystemType(mount.type).sharing;
  if (NamesServer(mount.source) ||
      ((sharing == Sharing::kCoherent || sharing == Sharing::kCached) &&
       !mount.type.starts_with("fuse") && mount.type != "9p" &&
       !mount.type.starts_with("nfs"))) {
    return {fmt::format("{} {}{}", mount.type, source, inside)};
  }
  if (machine.boot_id.empty()) {
    return {};
  }
  return {fmt::format("{} {}{}", machine.boot_id, mount.device, inside),
          NameOnServer(machine.host, path)};
}

bool IsSsiMount(const MountedFileSystem& mount) {
  return mount.type == "fuse.ssi";
}

bool HasMountsInside(const Mounts& mounts, const std::string& directory) {
  return std::ranges::any_of(mounts, [&directory](const auto& entry) {
    const MountedFileSystem& mount = entry.second;
    return mount.point != directory && IsInOrBelow(mount.point, directory) &&
           !IsSsiMount(mount);
  });
}

}  // namespace ssi
