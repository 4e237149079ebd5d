#include "checkpoint/files/idle_databases.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ranges>

#include "base/clock.h"
#include "base/strings.h"

namespace ssi::checkpoint {

namespace {

struct SqliteLock {
  off_t start;
  off_t length;
};
constexpr SqliteLock kDatabaseReaders{0x40000002, 510};
// These two are in the index.
constexpr SqliteLock kIndexWriter{120, 1};
constexpr SqliteLock kIndexUsers{128, 1};

bool HasOnlyShared(const LocksByPath& locks, const std::string& path,
                   SqliteLock wanted) {
  const std::string range =
      fmt::format(" {} {}", wanted.start, wanted.start + wanted.length - 1);
  const auto is_other_lock = [&range](const std::string& line) {
    return line.starts_with("lock:") &&
           !(line.contains(" READ ") && line.ends_with(range));
  };
  const auto [first, last] = locks.equal_range(path);
  return first != last && std::all_of(first, last, [&](const auto& entry) {
           return entry.second.IsWritable() &&
                  std::ranges::none_of(SplitAt(entry.second.text, '\n'),
                                       is_other_lock);
         });
}

// Closing another descriptor of the file does not release such a lock.
Status SetSqliteLock(const UniqueFd& file, SqliteLock range, short type,
                     int command = F_OFD_SETLKW) {
  struct flock lock{};
  lock.l_type = type;
  lock.l_start = range.start;
  lock.l_len = range.length;
  return ::fcntl(file.get(), command, &lock) == 0 ? Status()
                                                  : FailErrno(errno, "lock");
}

std::uint64_t SizeOfOpen(const UniqueFd& file) {
  return static_cast<std::uint64_t>(
      std::max<off_t>(::lseek(file.get(), 0, SEEK_END), 0));
}

// Like SQLite, gives a new one the database's mode, whatever the umask.
Result<UniqueFd> OpenCompanion(const std::string& path, mode_t mode) {
  SSI_ASSIGN(UniqueFd file, Open(path, O_RDWR | O_CREAT | O_NOFOLLOW, mode));
  if (SizeOfOpen(file) == 0) {
    (void)::fchmod(file.get(), mode);
  }
  return file;
}

// A connection trusts its page cache while the header of the index is as it has
// last seen it. All new, empty logs have the same, so this one is made unique.
Status MarkIndexChanged(const UniqueFd& index) {
  constexpr std::uint32_t kVersion = 3007000;
  constexpr std::size_t kSummedWords = 10;
  std::array<std::uint32_t, kSummedWords + 2> header{};
  (void)!::pread(index.get(), header.data(), sizeof header, 0);
  header[0] = kVersion;
  header[2] = static_cast<std::uint32_t>(RandomId());  // iChange
  header[3] |= 1U;                                     // isInit
  std::uint32_t& first = header[kSummedWords] = 0;
  std::uint32_t& second = header[kSummedWords + 1] = 0;
  for (std::size_t i = 0; i < kSummedWords; i += 2) {
    first += header.at(i) + second;
    second += header.at(i + 1) + first;
  }
  // Readers compare two copies, which are written in this order.
  for (const off_t at : {off_t{sizeof header}, off_t{0}}) {
    if (::pwrite(index.get(), header.data(), sizeof header, at) < 0) {
      return FailErrno(errno, "write its index");
    }
  }
  return {};
}

Status RejoinDatabase(const IdleDatabase& saved, std::vector<UniqueFd>& held) {
  constexpr off_t kWriteVersionAt = 18;
  constexpr char kWalVersion = 2;
  SSI_ASSIGN(UniqueFd database, Open(saved.path(), O_RDWR));
  SSI_TRY(SetSqliteLock(database, kDatabaseReaders, F_RDLCK));
  struct stat info{};
  char version = 0;
  if (::fstat(database.get(), &info) != 0 || info.st_ino != saved.inode() ||
      ::pread(database.get(), &version, 1, kWriteVersionAt) != 1 ||
      version != kWalVersion) {
    return Fail(ErrorCode::kInvalid,
                "another program has replaced it, or changed its journal mode");
  }
  const mode_t mode = info.st_mode & ACCESSPERMS;
  SSI_ASSIGN(const UniqueFd log, OpenCompanion(saved.path() + "-wal", mode));
  SSI_ASSIGN(UniqueFd index, OpenCompanion(saved.path() + "-shm", mode));
  // Its first user discards the index, which SQLite then rebuilds from the log.
  if (SetSqliteLock(index, kIndexUsers, F_WRLCK, F_OFD_SETLK) &&
      ::ftruncate(index.get(), 0) != 0) {
    return FailErrno(errno, "empty its index");
  }
  SSI_TRY(SetSqliteLock(index, kIndexUsers, F_RDLCK));
  SSI_TRY(SetSqliteLock(index, kIndexWriter, F_WRLCK));
  // The task has mapped that much.
  if (SizeOfOpen(index) < saved.index_size() &&
      ::ftruncate(index.get(), static_cast<off_t>(saved.index_size())) != 0) {
    return FailErrno(errno, "extend its index");
  }
  SSI_TRY(SizeOfOpen(log) == 0 ? MarkIndexChanged(index) : Status());
  SSI_TRY(SetSqliteLock(index, kIndexWriter, F_UNLCK));
  held.push_back(std::move(database));
  held.push_back(std::move(index));
  return {};
}

}  // namespace

std::vector<std::string> TakeIdleDatabases(LocksByPath& locks) {
  std::vector<std::string> idle;
  for (const std::string& path : locks | std::views::keys) {
    if (!std::ranges::contains(idle, path) &&
        HasOnlyShared(locks, path, kDatabaseReaders) &&
        HasOnlyShared(locks, path + "-shm", kIndexUsers)) {
      idle.push_back(path);
    }
  }
  for (const std::string& path : idle) {
    locks.erase(path);
    locks.erase(path + "-shm");
  }
  return idle;
}

Result<IdleDatabase> DescribeIdleDatabase(const std::string& path) {
  struct stat database{};
  struct stat index{};
  if (::stat(path.c_str(), &database) != 0 ||
      ::stat((path + "-shm").c_str(), &index) != 0) {
    return FailErrno(errno, "the database {}", path);
  }
  IdleDatabase saved;
  saved.set_path(path);
  saved.set_inode(database.st_ino);
  saved.set_index_size(static_cast<std::uint64_t>(index.st_size));
  return saved;
}

Result<std::vector<UniqueFd>> RejoinDatabases(const TaskState& task) {
  std::vector<UniqueFd> held;
  for (const IdleDatabase& saved : task.idle_databases()) {
    if (const Status joined = RejoinDatabase(saved, held); !joined) {
      return std::unexpected(
          joined.error().WithContext("the database " + saved.path()));
    }
  }
  return held;
}

}  // namespace ssi::checkpoint
