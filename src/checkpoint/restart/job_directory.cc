#include "checkpoint/restart/job_directory.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string_view>

#include "base/paths.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/store/directories.h"

namespace ssi {

namespace {

constexpr std::string_view kName = "ssi-job-";

// Until then the user may still want to restart its job.
constexpr time_t kOldEnough = time_t{7} * 86400;

// The underscore tells ssi's directories from a user's "ssi-job-output".
constexpr std::string_view kTemplate = "ssi-job-_XXXXXX";

bool MatchesTemplate(const std::string& name) {
  return name.size() == kTemplate.size() &&
         name.starts_with(kTemplate.substr(0, kTemplate.find('X')));
}

void RemoveUnlocked(const std::string& directory) {
  struct stat info {};
  auto lock = Open(directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
  if (lock && ::fstat(lock->get(), &info) == 0 && info.st_uid == ::geteuid() &&
      (info.st_mode & 0777) == S_IRWXU &&
      ::time(nullptr) - info.st_ctime > kOldEnough &&
      ::flock(lock->get(), LOCK_EX | LOCK_NB) == 0) {
    (void)checkpoint::RemoveDirectory(directory);
  }
}

void RemoveStaleDirectories(const std::string& beside) {
  if (checkpoint::IsOnNetworkFileSystem(beside)) {
    return;  // the locks of other machines may be invisible
  }
  std::error_code error;
  for (std::filesystem::directory_iterator at(beside, error), end;
       !error && at != end; at.increment(error)) {
    if (MatchesTemplate(at->path().filename())) {
      RemoveUnlocked(at->path());
    }
  }
}

}  // namespace

Result<JobDirectory> JobDirectory::Lock(std::string path) {
  SSI_ASSIGN(UniqueFd lock, Open(path, O_RDONLY | O_DIRECTORY));
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    lock.Reset();
  }
  return JobDirectory(std::move(path), std::move(lock));
}

std::string JobDirectory::Parent() {
  const char* usual = std::getenv("TMPDIR");
  const std::string path = usual != nullptr && *usual == '/' ? usual : "/tmp";
  std::error_code missing;
  const std::string real = std::filesystem::canonical(path, missing);
  return missing ? path : real;
}

void JobDirectory::KeepContents() {
  if (is_ours()) {
    ::rmdir(std::exchange(path_, "").c_str());
  }
}

void JobDirectory::DisownIfShared() {
  if (checkpoint::IsOnNetworkFileSystem(path_)) {
    lock_.Reset();
  }
}

Result<JobDirectory> JobDirectory::Make() {
  std::string path = Parent();
  RemoveStaleDirectories(path);
  path += fmt::format("/{}", kTemplate);
  if (::mkdtemp(path.data()) == nullptr) {
    return FailErrno(errno, "create the job's temporary directory {}", path);
  }
  return Lock(std::move(path));
}

Result<JobDirectory> JobDirectory::MakeAgain(const std::string& path) {
  // A corrupt manifest must not cause the removal of an unrelated directory.
  if (!std::filesystem::path(path).filename().native().starts_with(kName)) {
    return Fail(ErrorCode::kInvalid, "{} is not a job's temporary directory",
                path);
  }
  std::error_code failed;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(),
                                      failed);
  if (failed || (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST)) {
    return FailErrno(failed ? failed.value() : errno,
                     "create the job's temporary directory {}", path);
  }
  SSI_TRY(CheckPrivateDir(path));
  return Lock(path);
}

JobDirectory::~JobDirectory() {
  if (!path_.empty() && is_ours()) {
    (void)checkpoint::RemoveDirectory(path_);
  }
}

}  // namespace ssi
