#include "checkpoint/files/saved_permissions.h"

#include <sys/stat.h>

#include <set>

#include "base/path_names.h"

namespace ssi::checkpoint {

namespace {

std::set<std::string> RestorablePaths(const Manifest& manifest) {
  std::set<std::string> paths(std::from_range, manifest.watched_directories());
  for (const OtherEntry& entry : manifest.others()) {
    paths.insert(entry.path());
  }
  std::set<std::string> kept;
  for (const KeptProgram& file : manifest.programs()) {
    kept.insert(file.path());
  }
  for (const JobFile& file : manifest.files()) {
    if (file.copy() == JobFile::SAVED || kept.contains(file.path())) {
      paths.insert(file.path());
    }
  }
  return paths;
}

}  // namespace

void SavePermissions(Manifest& manifest) {
  if (manifest.has_task()) {
    return;
  }
  const std::string& temporary = manifest.temporary_directory();
  for (const std::string& path : RestorablePaths(manifest)) {
    struct stat info{};
    if ((!temporary.empty() && IsInOrBelow(path, temporary)) ||
        ::lstat(path.c_str(), &info) != 0 || S_ISLNK(info.st_mode)) {
      continue;
    }
    FilePermissions& saved = *manifest.add_permissions();
    saved.set_mode(info.st_mode);
    saved.set_group(RealGroupOf(path, info.st_gid));
    saved.mutable_file()->set_path(path);
    for (const auto& [name, value] : ReadRealXattrs(path)) {
      FileXattrs::Xattr& xattr = *saved.mutable_file()->add_xattrs();
      xattr.set_name(name);
      xattr.set_value(value);
    }
  }
}

std::map<std::string, Permissions> SavedPermissions(const Manifest& manifest) {
  std::map<std::string, Permissions> all;
  for (const FilePermissions& saved : manifest.permissions()) {
    Permissions& one = all[saved.file().path()] = {saved.mode(), saved.group()};
    for (const FileXattrs::Xattr& xattr : saved.file().xattrs()) {
      one.xattrs[xattr.name()] = xattr.value();
    }
  }
  return all;
}

}  // namespace ssi::checkpoint
