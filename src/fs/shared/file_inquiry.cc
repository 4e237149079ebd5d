#include "fs/shared/file_inquiry.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <set>
#include <utility>

#include "base/mounts.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/this_machine.h"
#include "fs/shared/file_stat.h"
#include "fs/shared/hash_cache.h"
#include "fs/shared/same_file.h"
#include "fs/shared/with_timeout.h"

namespace ssi {

namespace {

// Further directories get no marker; their files are matched by inode.
constexpr std::size_t kMaxMarkers = 32;

// The query without its markers, and the candidate directories for them.
struct Draft {
  FileQuestion question;
  std::vector<dev_t> devices;         // one for each file system
  std::vector<std::uint64_t> mounts;  // one for each file
  MarkerFiles::Places places;
};

AskedFile Describe(const std::string& path, const FileNeed& need,
                   const FileStat& look) {
  AskedFile file;
  file.set_path(path);
  file.set_need(need.need);
  file.set_access(need.access);
  file.set_shows_late(need.shows_late);
  file.set_read_only(need.read_only);
  file.set_is_static(need.is_static);
  file.set_mode(look.mode);
  file.set_device(look.device);
  file.set_inode(look.inode);
  file.set_size(look.size);
  file.set_modified_at(look.modified_at);
  file.set_changed_at(look.changed_at);
  if (need.needs_same_kernel) {
    file.set_boot_id(BootId());
    file.set_st_dev(look.file_system);
  }
  return file;
}

// Finds directories for marker files. A program may be listing its working
// directory and be confused by a transient file, so a marker goes as high as
// possible among the user's own directories. Top-level directories are avoided,
// since the other node may have those on its own disk.
class MarkerDirectorySearch {
 public:
  explicit MarkerDirectorySearch(CurrentPath& at) : at_(at) {}

  // Returns the writable directories at or above `path` on its mount, best
  // first.
  std::vector<std::string> Above(const std::string& path) {
    std::deque<std::string> own;
    std::vector<std::string> others;
    std::string directory = path;
    const Directory& first = Look(directory);
    for (const Directory* one = &first; one->look.mount == first.look.mount;
         one = &Look(directory)) {
      if (one->usable && one->look.owner == ::geteuid()) {
        own.push_front(directory);
      } else if (one->usable) {
        others.push_back(directory);
      }
      if (directory == "/") {
        break;
      }
      directory = DirectoryOf(directory);
    }
    std::stable_partition(own.begin(), own.end(), [](const auto& one) {
      return one.find('/', 1) != std::string::npos;
    });
    std::vector<std::string> all(own.begin(), own.end());
    all.insert(all.end(), others.begin(), others.end());
    return all;
  }

  [[nodiscard]] dev_t DeviceOf(const std::string& directory) {
    return Look(directory).look.file_system;
  }

 private:
  struct Directory {
    FileStat look;
    bool usable = false;
  };
  const Directory& Look(const std::string& path) {
    auto [known, is_new] = known_.try_emplace(path);
    if (is_new) {
      at_.Set(path);
      known->second.look = StatFile(path).value_or(FileStat());
      known->second.usable = S_ISDIR(known->second.look.mode) &&
                             ::access(path.c_str(), W_OK | X_OK) == 0;
    }
    return known->second;
  }

  CurrentPath& at_;
  std::map<std::string, Directory> known_;
};

// `places` must all be ancestors of one path.
std::vector<std::string> NearestFirst(std::vector<std::string> places) {
  std::ranges::sort(places, std::greater(), &std::string::size);
  return places;
}

// Directories that users can write to on most machines.
std::vector<std::string> UsualDirectories() {
  std::vector<std::string> directories = {"/tmp", "/var/tmp"};
  for (const char* name : {"TMPDIR", "HOME"}) {
    const char* path = std::getenv(name);
    if (path != nullptr && *path == '/') {
      directories.emplace_back(path);
    }
  }
  return directories;
}

// A file that is only read gets a marker only if its file system has none yet.
// Otherwise its inode suffices, and program directories stay untouched.
void FindMarkerDirectories(Draft& draft, CurrentPath& at) {
  MarkerDirectorySearch search(at);
  std::set<std::string> taken;
  std::set<dev_t> marked;
  auto add_places = [&](std::vector<std::string> places) {
    if (!places.empty() && taken.size() < kMaxMarkers &&
        taken.insert(places.front()).second) {
      marked.insert(search.DeviceOf(places.front()));
      draft.places.push_back(std::move(places));
    }
  };
  auto add = [&](const std::string& path) {
    add_places(search.Above(path));
  };
  std::map<dev_t, std::string> read;
  for (const auto& file : draft.question.files()) {
    if (!file.boot_id().empty() && !file.is_static()) {
      continue;
    }
    if (file.need() == AskedFile::SAME) {
      add(file.path());
      // A local disk may export just one directory, below that marker.
      const auto& of =
          draft.question.file_systems(static_cast<int>(file.file_system()));
      if (!NamesServer(of.source())) {
        add_places(NearestFirst(search.Above(file.path())));
      }
    }
    if (file.need() != AskedFile::THERE) {
      read.try_emplace(draft.devices[file.file_system()], file.path());
    }
  }
  std::erase_if(read,
                [&](const auto& one) { return marked.contains(one.first); });
  if (!read.empty()) {
    for (const auto& directory : UsualDirectories()) {
      if (auto one = read.find(search.DeviceOf(directory)); one != read.end()) {
        add(directory);
        read.erase(one);
      }
    }
  }
  for (const auto& [device, path] : read) {
    add(path);
  }
}

Result<Draft> MakeDraft(const FileInquiry::Needs& needs, CurrentPath& at) {
  SSI_ASSIGN(Mounts mounts, ReadMounts());
  Draft draft;
  for (const auto& [path, need] : needs) {
    at.Set(path);
    auto look = StatFile(path);
    if (!look) {
      continue;
    }
    auto& devices = draft.devices;
    auto device = std::find(devices.begin(), devices.end(), look->file_system);
    AskedFile& file = *draft.question.add_files();
    file = Describe(path, need, *look);
    file.set_file_system(static_cast<std::uint32_t>(device - devices.begin()));
    draft.mounts.push_back(look->mount);
    if (device == devices.end()) {
      devices.push_back(look->file_system);
      AskedFileSystem& asked = *draft.question.add_file_systems();
      asked.set_type(mounts[look->mount].type);
      asked.set_source(mounts[look->mount].source);
    }
  }
  FindMarkerDirectories(draft, at);
  return draft;
}

// Adds the markers to the query, and links each file to a marker above it.
void AddMarks(const MarkerFiles& marks, Draft& draft) {
  // Path and mount id of each marker's directory.
  std::vector<std::pair<std::string, std::uint64_t>> directories;
  for (const auto& mark : marks.all()) {
    auto device = std::find(draft.devices.begin(), draft.devices.end(),
                            mark ? mark->file_system : 0);
    if (device == draft.devices.end()) {
      continue;
    }
    AskedMark& asked = *draft.question.add_marks();
    asked.set_path(mark->path);
    asked.set_contents(mark->contents);
    asked.set_inode(mark->inode);
    asked.set_file_system(
        static_cast<std::uint32_t>(device - draft.devices.begin()));
    directories.emplace_back(DirectoryOf(mark->path), mark->mount);
  }
  for (int i = 0; i < draft.question.files_size(); ++i) {
    AskedFile& file = *draft.question.mutable_files(i);
    const auto mount = draft.mounts[static_cast<std::size_t>(i)];
    auto above = std::find_if(
        directories.begin(), directories.end(), [&](const auto& directory) {
          return directory.second == mount &&
                 IsInOrBelow(file.path(), directory.first);
        });
    if (above != directories.end()) {
      file.set_below_mark(
          static_cast<std::uint32_t>(above - directories.begin() + 1));
    }
  }
}

// Whether the requester's file has this SHA-256 too.
bool HasContents(const AskedFile& file, const std::string& sha256,
                 HashCache& hashes) {
  auto fd = Open(file.path(), O_RDONLY | O_NONBLOCK | O_NOCTTY);
  auto hash =
      fd ? hashes.HashOf(fd->get(), file.size()) : std::unexpected(fd.error());
  return hash && *hash == sha256;
}

}  // namespace

Result<FileInquiry> FileInquiry::Begin(const Needs& needs,
                                       std::chrono::milliseconds limit) {
  SSI_ASSIGN(Draft draft,
             GetWithTimeout<Draft>(limit, [needs](CurrentPath& at) {
               return MakeDraft(needs, at);
             }));
  SSI_ASSIGN(MarkerFiles marks, MarkerFiles::Make(draft.places, limit));
  AddMarks(marks, draft);
  return FileInquiry(std::move(draft.question), std::move(marks));
}

Result<std::vector<FileInquiry::Unseen>> FileInquiry::FindUnseen(
    const FileAnswer& answer, std::chrono::milliseconds limit) const {
  if (answer.files_size() != question_.files_size()) {
    return Fail(ErrorCode::kProtocol, "the reply lists {} files, expected {}",
                answer.files_size(), question_.files_size());
  }
  std::vector<std::pair<AskedFile, SeenFile>> doubtful;
  for (int i = 0; i < answer.files_size(); ++i) {
    if (answer.files(i).state() != SeenFile::AS_NEEDED) {
      doubtful.emplace_back(question_.files(i), answer.files(i));
    }
  }
  return GetWithTimeout<std::vector<Unseen>>(
      limit, [doubtful = std::move(doubtful)](CurrentPath& at) {
        HashCache hashes(RuntimeDir() + "/hashes");
        std::vector<Unseen> unseen;
        for (const auto& [file, seen] : doubtful) {
          at.Set(file.path());
          if (seen.state() == SeenFile::MISSING &&
              ::access(file.path().c_str(), F_OK) != 0 && errno == ENOENT) {
            continue;  // removed since the query, like a compiler's temp files
          }
          if (seen.state() != SeenFile::HASHED) {
            unseen.push_back({file.path(), seen.state()});
          } else if (!HasContents(file, seen.sha256(), hashes)) {
            unseen.push_back({file.path(), SeenFile::OTHER});
          }
        }
        return Result<std::vector<Unseen>>(std::move(unseen));
      });
}

}  // namespace ssi
