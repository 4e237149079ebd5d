// Operations on paths. The working directory is "tree".

#include <dirent.h>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "operations.h"

namespace consistency {
namespace {

constexpr const char* kSymlinkPath = "tree/symlink";
constexpr int kCreateFlags = O_WRONLY | O_CREAT | O_EXCL;

// Each directory has the names "f" and "g". Setting it aside adds 4 to their
// numbers.
const char* DirectoryOf(int name) {
  return kDirectories[name % 2 + name / 4 * 2];
}

// A relative path is resolved on the node only from a working directory that is
// shared.
std::string Locate(const std::string& path) {
  if ((model.seed + model.events.size()) % 2 == 0) {
    return model.root + "/" + path;
  }
  return path.starts_with("tree/") ? path.substr(5) : "../" + path;
}

File* Fill(File* file, const std::string& path, int flags) {
  constexpr long kCount = 32;
  const auto fd = static_cast<int>(SSI_DO(open(path.c_str(), flags, 0600)));
  file->size = file->base;
  Record(kTruncate, file, 0, file->base + kSlack);
  PrepareWrite(kWrite, file, 0, kCount);
  SSI_EXPECT(write(fd, model.buffer.data(), kCount * kWord), kCount * kWord);
  SSI_DO(ftruncate(fd, file->base * kWord));
  SSI_DO(close(fd));
  return file;
}

void SetName(int name, File* file) {
  if (File* old = std::exchange(model.names[name], file)) {
    Record(kUnlink, old);
  }
}

void Remove(int name) {
  SSI_EXPECT(unlink(PathOf(name).c_str()),
             model.names[name] != nullptr ? 0 : -1);
  SetName(name, nullptr);
}

void Replace(int name) {
  const std::string temporary = PathOf(name) + ".new";
  SetName(name, Fill(NewFile(), temporary, kCreateFlags));
  SSI_DO(rename(temporary.c_str(), PathOf(name).c_str()));
}

void RenameOrLink(Feature how, int from, int to) {
  File* file = model.names[from];
  if (file == nullptr || file == model.names[to] ||
      (how == kLink && model.names[to] != nullptr)) {
    return;
  }
  Record(how, file);
  SSI_DO(
      (how == kLink ? link : rename)(PathOf(from).c_str(), PathOf(to).c_str()));
  SetName(to, file);
  model.names[from] = how == kLink ? file : nullptr;
}

// As savelog(8) does. Only the outsider rotates: the calls of a migrated
// process would make home aware of the files that it has open.
void Rotate(int name) {
  if (model.now.process == 0) {
    Remove(name ^ 2);
    RenameOrLink(kLink, name, name ^ 2);
    Replace(name);
  }
}

void SetAside(int directory) {
  for (int name = directory; name < 4; name += 2) {
    Remove(name + 4);
    std::swap(model.names[name], model.names[name + 4]);
  }
  const std::string path = Locate(kDirectories[directory]);
  const std::string old = Locate(kDirectories[directory + 2]);
  SSI_DO(rmdir(old.c_str()));
  SSI_DO(rename(path.c_str(), old.c_str()));
  SSI_DO(mkdir(path.c_str(), 0700));
}

void CheckSize(const std::string& path, File* file) {
  struct stat info {};
  model.now.file = file;
  SSI_EXPECT(stat(path.c_str(), &info) == 0 ? info.st_size : -1,
             file != nullptr ? file->size * kWord : -1);
}

// 1 for "f", 2 for "g" and 4 for any other entry, added up.
long List(const std::string& path) {
  DIR* directory = opendir(path.c_str());
  if (directory == nullptr) {
    return -1;
  }
  long found = 0;
  while (const dirent* entry = readdir(directory)) {
    const std::string_view name = entry->d_name;
    if (name == "f" || name == "g") {
      found += name[0] - 'e';
    } else if (name[0] != '.') {
      found += 4;
    }
  }
  closedir(directory);
  return found;
}

void PointSymlinkAt(int name) {
  const std::string path = Locate(kSymlinkPath);
  SSI_EXPECT(unlink(path.c_str()), model.symlink_target < 0 ? -1 : 0);
  SSI_DO(symlink(PathOf(name).c_str(), path.c_str()));
  model.symlink_target = name;
}

// The outsider mounts and unmounts at home; the others look.
void UseMount() {
  const std::string point = Locate(kMountPoint);
  const std::string inside = point + "/inside";
  if (model.now.process != 0) {
    SSI_EXPECT(access(inside.c_str(), F_OK), model.is_mounted ? 0 : -1);
  } else if (std::exchange(model.is_mounted, !model.is_mounted)) {
    SSI_DO(umount2(point.c_str(), MNT_DETACH));
  } else {
    SSI_DO(mount("none", point.c_str(), "tmpfs", 0, nullptr));
    SSI_DO(mkdir(inside.c_str(), 0700));
    model.mounted_in_step = model.now.step;
  }
}

std::filesystem::path StaticPath(int id) {
  return std::filesystem::path(model.root).parent_path() / "static" /
         std::to_string(id) / "data";
}

int AnyName() {
  const auto* written = std::ranges::find(model.names, model.focus.file);
  if (OneIn(2) && written != model.names.end()) {
    return static_cast<int>(written - model.names.begin());
  }
  return OneIn(8)
             ? Random(kNames)
             : static_cast<int>((model.seed + Random(model.name_spread)) % 4);
}

}  // namespace

void CreateStaticFiles() {
  for (int id = 0; id < kStaticFiles; ++id) {
    File& file = model.files.emplace_back(File{id, kSmall, kSmall});
    PrepareWrite(kWrite, &file, 0, kSmall);
    const auto path = StaticPath(id);
    if (model.acting && model.enabled[kStatic] &&
        std::filesystem::create_directories(path.parent_path())) {
      const auto fd =
          static_cast<int>(SSI_MUST(open(path.c_str(), kCreateFlags, 0600)));
      SSI_EXPECT(write(fd, model.buffer.data(), kSmall * kWord),
                 kSmall * kWord);
      SSI_MUST(close(fd));
    }
  }
}

// Searches for it first, as an interpreter does for a module.
int OpenStaticFile(int slot) {
  File* file = &model.files[Random(kStaticFiles)];
  CheckSize(StaticPath(kStaticFiles), nullptr);
  CheckSize(StaticPath(file->id), file);
  SetSlot(slot, Describe(file, O_RDONLY),
          SSI_DO(open(StaticPath(file->id).c_str(), O_RDONLY)));
  return slot;
}

std::string PathOf(int name) {
  return Locate(std::string(DirectoryOf(name)) +
                (name / 2 % 2 == 0 ? "/f" : "/g"));
}

int SomeName() {
  return model.enabled[kTopOnly] ? AnyName() & ~1 : AnyName();
}

void Create(int name) {
  SetName(name, Fill(NewFile(), PathOf(name), kCreateFlags));
}

void OperateOnNames(Feature what) {
  const int name = SomeName();
  File* file = model.names[name];
  auto exists = [](int at) {
    return model.names[at] != nullptr ? 1 : 0;
  };
  switch (what) {
    case kStat:
      CheckSize(PathOf(name), file);
      break;
    case kAccess:
      SSI_EXPECT(access(PathOf(name).c_str(), R_OK), exists(name) - 1);
      break;
    case kReaddir:
      SSI_EXPECT(List(Locate(DirectoryOf(name))),
                 exists(name & ~2) + 2 * exists(name | 2));
      break;
    case kRewrite:
      if (file != nullptr) {
        Fill(file, PathOf(name), O_WRONLY | O_TRUNC);
      }
      break;
    case kReplace:
      Replace(name);
      break;
    case kRecreate:
      Remove(name);
      Create(name);
      break;
    case kUnlink:
      Remove(name);
      break;
    case kRename:
    case kLink:
      RenameOrLink(what, name, SomeName());
      break;
    case kRotate:
      Rotate(name);
      break;
    case kSymlink:
      PointSymlinkAt(name);
      break;
    case kFollow:
      CheckSize(Locate(kSymlinkPath), model.symlink_target < 0
                                          ? nullptr
                                          : model.names[model.symlink_target]);
      break;
    case kMount:
      UseMount();
      break;
    default:
      SetAside(what == kNewDirectory ? 1 : 0);
  }
}

}  // namespace consistency
