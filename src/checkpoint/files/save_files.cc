#include "checkpoint/files/save_files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <set>

#include "checkpoint/files/copy_file.h"
#include "checkpoint/files/directory_contents.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/saved_outputs.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

namespace {

// An append-only output is left to SaveOutputs: a restart truncates it.
bool IsAppendOnlyOutput(const std::string& path, const Manifest& manifest) {
  return std::any_of(manifest.streams().begin(), manifest.streams().end(),
                     [&path](const Stream& stream) {
                       return stream.path() == path &&
                              (stream.flags() & O_APPEND) != 0;
                     });
}

// Returns the contents of the job's directories plus its other writable files.
Result<DirectoryContents> Collect(const FilesToSave& what,
                                  std::span<const HostPid> processes,
                                  const Manifest& manifest) {
  SSI_ASSIGN(auto contents,
             what.prescan ? what.prescan->Finish()
                          : ScanDirectories(what.directories, what.left_out));
  // A task's neighbours may write to its open files too. Only the undo log can
  // tell their changes apart.
  if (!what.include_open_files || manifest.has_task()) {
    return contents;
  }
  SSI_ASSIGN(auto open, FilesOpenForWriting(processes));
  std::set<std::string> paths = open.open;
  paths.insert(open.memory.begin(), open.memory.end());
  for (const auto& path : paths) {
    if (auto file = StatRegularFile(path);
        file && !IsAppendOnlyOutput(path, manifest)) {
      file->open_for_writing = true;
      file->is_memory = open.memory.contains(path);
      contents.files.insert_or_assign(path, *std::move(file));
    }
  }
  return contents;
}

Status AddOwnPaths(const FilesToSave& what, Manifest& manifest,
                   DirectoryContents& contents) {
  for (const std::string& path : manifest.task().own_paths()) {
    struct stat info {};
    if (::lstat(path.c_str(), &info) != 0) {
      continue;
    }
    if (S_ISDIR(info.st_mode)) {
      manifest.add_watched_directories(path);
      manifest.add_watched_modes(info.st_mode);
    }
    const DirectoryWalk walk(what.left_out);
    SSI_TRY(S_ISDIR(info.st_mode) ? walk.AddAll({path}, contents)
                                  : walk.RescanPath(path, contents));
  }
  return {};
}

JobFile& Note(const FoundFile& file, Manifest& manifest) {
  JobFile& noted = *manifest.add_files();
  noted.set_path(file.path);
  noted.set_size(file.size);
  noted.set_modified_at(file.modified_at);
  noted.set_mode(file.mode);
  noted.set_inode(file.inode);
  noted.set_is_memory(file.is_memory);
  return noted;
}

// Shared memory on a tmpfs is always copied; the user's limit is for files.
CopyMethod CopyMethodFor(const FoundFile& file) {
  return file.is_memory && IsOnTmpfs(file.path) ? CopyMethod::kCopied
                                                : CopyMethod::kShared;
}

// Copies files into the draft under serial numbers, since their paths may
// already be of maximum length.
class Saver {
 public:
  Saver(std::string directory, PageWriter& pages, Manifest& manifest)
      : directory_(std::move(directory)), pages_(pages), manifest_(manifest) {}

  Status Save(const FoundFile& file, CopyMethod at_most) {
    const std::string name = std::to_string(count_);
    std::string stored = fmt::format("{}/{}", kFilesName, name);
    // The undo log and the relay need plain copies of a job's files.
    if (manifest_.has_task() && at_most == CopyMethod::kCopied) {
      SSI_TRY(pages_.AddFile(stored, file.path, Pace::kHurried));
    } else {
      SSI_TRY(CopyFile(file.path, directory_ + "/" + name, at_most));
    }
    ++count_;
    JobFile& noted = Note(file, manifest_);
    noted.set_copy(JobFile::SAVED);
    noted.set_stored(std::move(stored));
    return {};
  }

 private:
  std::string directory_;
  PageWriter& pages_;
  Manifest& manifest_;
  std::size_t count_ = 0;
};

}  // namespace

Status SaveFiles(const FilesToSave& what, std::span<const HostPid> processes,
                 const Draft& draft, Manifest& manifest) {
  for (const auto& directory : what.directories) {
    manifest.add_watched_directories(directory);
    auto look = StatFile(directory);
    manifest.add_watched_modes(look ? look->mode : 0);
  }
  SSI_ASSIGN(auto contents, Collect(what, processes, manifest));
  SSI_TRY(AddOwnPaths(what, manifest, contents));
  for (auto& [path, entry] : contents.others) {
    *manifest.add_others() = std::move(entry);
  }
  manifest.set_knows_others(true);
  SSI_ASSIGN(auto directory, draft.Subdirectory(kFilesName));
  Saver saver(directory, draft.pages(), manifest);
  std::vector<FoundFile> to_copy;
  for (const auto& [path, file] : contents.files) {
    const CopyMethod method = CopyMethodFor(file);
    if (!MayHaveChanged(file, what.job_started_at)) {
      Note(file, manifest);
    } else if (method == CopyMethod::kCopied && manifest.has_task()) {
      SSI_TRY(saver.Save(file, method));
    } else if ((manifest.has_task() && !to_copy.empty()) ||
               !saver.Save(file, method)) {
      // A task's files are on one file system, so one reflink tells for all.
      to_copy.push_back(file);
    }
  }
  Choice choice = ChooseWithin(std::move(to_copy), what.limit);
  for (const auto& file : choice.copied) {
    SSI_TRY(saver.Save(file, CopyMethod::kCopied));
  }
  for (const auto& file : choice.left_out) {
    Note(file, manifest).set_copy(JobFile::LEFT_OUT);
  }
  return what.include_open_files ? SaveOutputs(draft, what.limit, manifest)
                                 : Status();
}

}  // namespace ssi::checkpoint
