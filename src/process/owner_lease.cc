#include "process/owner_lease.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <iterator>
#include <sstream>
#include <thread>
#include <vector>

#include "base/files.h"
#include "base/this_machine.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// A lease that has not changed for this long needs no wait. Slurm's
// authentication already fails if clocks differ by five minutes.
constexpr Nanos kLongExpired = std::chrono::minutes(15);

// Returns "" if the process has exited.
std::string StartOfProcess(const std::string& pid) {
  constexpr std::size_t kStartField = 19;  // counted from the state
  constexpr std::size_t kBootIdDigits = 8;
  const std::string stat =
      ReadProc(HostPid{ParseNumber<pid_t>(pid).value_or(0)}, "stat")
          .value_or("");
  std::istringstream text(stat.substr(stat.rfind(')') + 1));
  const std::vector<std::string> fields{
      std::istream_iterator<std::string>(text), {}};
  return fields.size() <= kStartField || fields[0] == "Z"
             ? ""
             : fmt::format("{}-{}", BootId().substr(0, kBootIdDigits),
                           fields[kStartField]);
}

std::string OwnPidNamespace() {
  struct stat info{};
  ::stat("/proc/self/ns/pid", &info);
  return fmt::format("ns{}", info.st_ino);
}

struct LeaseOwner {
  static LeaseOwner Self() {
    const std::string pid = std::to_string(::getpid());
    return {HostName(), pid, StartOfProcess(pid), OwnPidNamespace()};
  }
  static LeaseOwner Parse(const std::string& file_name) {
    LeaseOwner owner;
    std::istringstream text(file_name);
    for (std::string* field :
         {&owner.host, &owner.pid, &owner.start, &owner.pid_namespace}) {
      std::getline(text, *field, ',');
    }
    return owner;
  }
  // Whether this process would see it.
  [[nodiscard]] bool IsInSight() const {
    return host == HostName() && (!pid_namespace.starts_with("ns") ||
                                  pid_namespace == OwnPidNamespace());
  }
  [[nodiscard]] std::string Describe() const {
    return fmt::format("process {} on {}", pid, host);
  }

  std::string host;
  std::string pid;
  std::string start;
  std::string pid_namespace;  // or COUNT, if it has none
};

// Returns "" if the lease has no owner. Opening a directory makes NFS ask the
// server.
Result<std::string> ReadLeaseFileName(const std::string& path) {
  DIR* directory = ::opendir(path.c_str());
  if (directory == nullptr) {
    return errno == ENOENT || errno == ESTALE
               ? Result<std::string>("")
               : FailErrno(errno, "read {}", path);
  }
  std::string name;
  while (const dirent* entry = ::readdir(directory)) {
    name = entry->d_name[0] == '.' ? name : entry->d_name;
  }
  ::closedir(directory);
  return name;
}

// By the file server's clock, which a new entry shows. Zero if unknown.
Nanos TimeSinceRenewal(const std::string& path) {
  constexpr Nanos kCoarsestTimestamp = std::chrono::seconds(1);
  const std::string probe = fmt::format("{}-{:x}", path, RandomId());
  struct stat now{};
  struct stat lease{};
  const bool is_known = ::mkdir(probe.c_str(), 0700) == 0 &&
                        ::stat(probe.c_str(), &now) == 0 &&
                        ::stat(path.c_str(), &lease) == 0;
  ::rmdir(probe.c_str());
  const Nanos age = InNanos(now.st_mtim) - InNanos(lease.st_mtim);
  return is_known ? std::max(age - kCoarsestTimestamp, Nanos(0)) : Nanos(0);
}

// Returns false if the owner renews its lease.
Result<bool> AwaitExpiry(const std::string& path, const std::string& name,
                         const OwnerLease::Claim& claim) {
  const SystemClock clock;
  if (struct stat info{}; ::stat(path.c_str(), &info) == 0 &&
                          clock.Real() - InNanos(info.st_mtim) > kLongExpired) {
    return true;
  }
  // Counts looks, because the owner could not renew while the file server hung.
  constexpr int kLooks = 120;
  const Nanos pause = claim.time / kLooks;
  // Some file systems take times from their clients, so one renewal is awaited
  // in any case.
  const Nanos passed =
      claim.counts_from_renewal
          ? std::min(TimeSinceRenewal(path), claim.time * 13 / 15)
          : Nanos(0);
  for (auto look = passed / pause; look < kLooks; ++look) {
    std::this_thread::sleep_for(pause);
    SSI_ASSIGN(const std::string now, ReadLeaseFileName(path));
    if (now != name) {
      return now.empty();
    }
  }
  return true;
}

// Succeeds if another attempt to acquire the lease makes sense.
Status BreakIfAbandoned(const std::string& path,
                        const OwnerLease::Claim& claim) {
  SSI_ASSIGN(const std::string name, ReadLeaseFileName(path));
  if (name.empty()) {
    return {};
  }
  const LeaseOwner owner = LeaseOwner::Parse(name);
  bool is_gone = false;
  if (owner.IsInSight() || (owner.host == HostName() && !claim.on_other_host)) {
    is_gone = StartOfProcess(owner.pid) != owner.start;
  } else if (claim.on_other_host && claim.on_other_host(owner.Describe())) {
    SSI_ASSIGN(is_gone, AwaitExpiry(path, name, claim));
  }
  if (!is_gone) {
    return Fail(ErrorCode::kRetry, "{}", owner.Describe());
  }
  ::unlink(fmt::format("{}/{}", path, name).c_str());
  return {};
}

}  // namespace

OwnerLease::OwnerLease(std::string path, Nanos time)
    : path_(std::move(path)), time_(time) {
  const LeaseOwner self = LeaseOwner::Self();
  owner_ = fmt::format("{},{},{}", self.host, self.pid, self.start);
  if (std::getenv("SLURM_JOB_ID") != nullptr) {
    owner_ += "," + self.pid_namespace;
  }
}

std::string OwnerLease::FileName(std::uint64_t count) const {
  return fmt::format("{},{}", owner_, count);
}

// Without room for a new lease, an owner must still be respected.
Result<std::unique_ptr<OwnerLease>> OwnerLease::Acquire(const std::string& path,
                                                        const Claim& claim) {
  constexpr int kMaxAttempts = 5;
  std::unique_ptr<OwnerLease> lease(new OwnerLease(path, claim.time));
  for (int attempt = 1;; ++attempt) {
    SSI_TRY(BreakIfAbandoned(path, claim));
    const Status installed = lease->Install();
    if (installed) {
      return lease;
    }
    if (installed.error().code != ErrorCode::kRetry ||
        attempt == kMaxAttempts) {
      return std::unexpected(installed.error());
    }
  }
}

std::string OwnerLease::Peek(const std::string& path) {
  const LeaseOwner owner =
      LeaseOwner::Parse(ReadLeaseFileName(path).value_or(""));
  struct stat info{};
  const bool lives =
      owner.IsInSight()
          ? StartOfProcess(owner.pid) == owner.start
          : !owner.host.empty() && ::stat(path.c_str(), &info) == 0 &&
                SystemClock().Real() - InNanos(info.st_mtim) < kTime / 2;
  return lives ? owner.Describe() : "";
}

void OwnerLease::BreakIfExpired(const std::string& path) {
  (void)BreakIfAbandoned(path,
                         {[](const std::string& /*owner*/) { return true; }});
}

Status OwnerLease::Install() {
  const Nanos began = SystemClock().Boot();
  const std::string draft = fmt::format("{}-{:x}", path_, RandomId());
  const std::string file = fmt::format("{}/{}", draft, FileName(count_));
  if (::mkdir(draft.c_str(), 0777) != 0) {
    return FailErrno(errno, "create {}", path_);
  }
  auto directory = Open(draft, O_RDONLY | O_DIRECTORY);
  const bool is_made = directory && Open(file, O_WRONLY | O_CREAT, 0666);
  if (!is_made || std::rename(draft.c_str(), path_.c_str()) != 0) {
    const int error = errno;
    ::unlink(file.c_str());
    ::rmdir(draft.c_str());
    return error == ENOTEMPTY || error == EEXIST
               ? Fail(ErrorCode::kRetry, "the process that holds {}", path_)
               : FailErrno(error, "create {}", path_);
  }
  directory_ = *std::move(directory);
  renewed_at_ = began;
  return {};
}

Status OwnerLease::Confirm() {
  const std::lock_guard lock(mutex_);
  if (!IsDue()) {
    return {};
  }
  const Nanos began = SystemClock().Boot();
  const int at = directory_.get();
  const std::string next = FileName(count_ + 1);
  const int error =
      ::renameat(at, FileName(count_).c_str(), at, next.c_str()) == 0 ? 0
                                                                      : errno;
  // NFS reports ENOENT for a rename that it has retransmitted.
  if (error == 0 || ::faccessat(at, next.c_str(), F_OK, 0) == 0) {
    ++count_;
  } else if (error == ENOENT || error == ESTALE) {
    // A fresh lease was not broken, but deleted, as by `git clean`.
    const std::string other = ReadLeaseFileName(path_).value_or("");
    if (!other.empty() || !IsFresh()) {
      renewed_at_ = began - time_;
      return Fail(ErrorCode::kGone, "{} has taken over",
                  other.empty() ? "another process"
                                : LeaseOwner::Parse(other).Describe());
    }
    (void)Install();
  }
  renewed_at_ = began;
  return {};
}

OwnerLease::~OwnerLease() {
  if (directory_.valid() &&
      ::unlinkat(directory_.get(), FileName(count_).c_str(), 0) == 0) {
    ::rmdir(path_.c_str());
  }
}

}  // namespace ssi
