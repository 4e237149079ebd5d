#include "tasks/lease.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/unique_fd.h"
#include "tasks/run_directory.h"

namespace ssi::tasks {

namespace {

constexpr const char* kCancelledLease = "cancelled";
constexpr const char* kEndedLease = "ended";

std::string LeaseName(std::uint64_t number) {
  return fmt::format("lease-{}", number);
}

Result<std::string> FindLease(const std::string& directory) {
  SSI_ASSIGN(const auto names, NamesIn(directory));
  const auto found = std::ranges::find_if(names, [](const std::string& name) {
    return name.starts_with("lease-") || name == kCancelledLease ||
           name == kEndedLease;
  });
  return found == names.end() ? "" : *found;
}

bool RenameLease(const std::string& directory, const std::string& from,
                 const std::string& to) {
  return std::rename((directory + "/" + from).c_str(),
                     (directory + "/" + to).c_str()) == 0;
}

}  // namespace

Status CreateLease(const std::string& directory) {
  SSI_TRY(
      Open(directory + "/" + LeaseName(0), O_WRONLY | O_CREAT | O_EXCL, 0600));
  return {};
}

Status RenewLease(const std::string& directory, std::uint64_t number) {
  if (RenameLease(directory, LeaseName(number), LeaseName(number + 1))) {
    return {};
  }
  if (errno != ENOENT && errno != ESTALE) {
    return FailErrno(errno, "renew the lease in {}", directory);
  }
  // NFS reports ENOENT for a rename that it has retransmitted.
  SSI_ASSIGN(const std::string name, FindLease(directory));
  if (name == LeaseName(number + 1)) {
    return {};
  }
  return Fail(name == LeaseName(number) ? ErrorCode::kRetry : ErrorCode::kGone,
              "the lease in {} is gone", directory);
}

void EndLease(const std::string& directory) {
  if (const auto name = FindLease(directory); name && !name->empty()) {
    RenameLease(directory, *name, kEndedLease);
  }
}

bool LeaseWatch::HasEnded(const Clock& clock, Nanos lease_time) {
  const Nanos asked_at = clock.Monotonic();
  const auto name = FindLease(directory_);
  // The host could not renew while the file server was away.
  if (!name || clock.Monotonic() - asked_at > lease_time / 2) {
    since_ = clock.Monotonic();
  }
  if (!name) {
    return false;
  }
  if (name_ != *name) {
    name_ = *name;
    since_ = clock.Monotonic();
  }
  return *name == kEndedLease ||
         (clock.Monotonic() - since_ >= lease_time &&
          (name->empty() || RenameLease(directory_, *name, kEndedLease)));
}

void LeaseWatch::Cancel() const {
  if (name_ && name_->starts_with("lease-")) {
    RenameLease(directory_, *name_, kCancelledLease);
  }
}

}  // namespace ssi::tasks
