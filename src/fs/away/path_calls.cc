#include "fs/away/path_calls.h"

#include <fcntl.h>
#include <linux/stat.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "fs/away/path_operations.h"
#include "process/memory/memory.h"
#include "supervisor/call_table.h"

namespace ssi {

namespace {

using names::Place;
using names::Times;

int FollowFlagOf(std::uint64_t flags) {
  return (flags & AT_SYMLINK_NOFOLLOW) != 0 ? O_NOFOLLOW : 0;
}

// Decodes the arguments of one call. Returns nullopt if home must execute it.
class PathCallDecoder {
 public:
  PathCallDecoder(const Notification& call, const SharedPaths& names,
                  const FileTable& files, const DeferredOpens& deferred)
      : call_(call), names_(names), files_(files), deferred_(deferred) {}

  std::optional<PathCall> Find() const;

 private:
  using Found = std::optional<PathCall>;

  [[nodiscard]] std::uint64_t Arg(std::size_t at) const {
    return call_.args.at(at);
  }
  [[nodiscard]] std::optional<std::string> Text(std::size_t at) const {
    return ReadPath(call_.thread, RemoteAddr{Arg(at)});
  }
  [[nodiscard]] std::optional<Place> Name(int directory,
                                          std::size_t path) const;
  [[nodiscard]] std::optional<Place> Resolve(int directory,
                                             std::string path) const;
  // For an *at call, whose directory fd argument precedes the path.
  [[nodiscard]] std::optional<Place> PathAt(std::size_t directory) const {
    return Name(static_cast<int>(Arg(directory)), directory + 1);
  }
  // For a call that also accepts an fd with an empty path (AT_EMPTY_PATH).
  [[nodiscard]] std::optional<Place> PathOrFd(std::uint64_t flags) const;
  [[nodiscard]] std::optional<Place> File(int fd) const;

  template <typename Make>
  static Found Use(std::optional<Place> place, Make make,
                   std::uint64_t to = 0) {
    if (!place) {
      return std::nullopt;
    }
    PathCall call;
    call.waits = place->in.waits;
    call.lookups_only = place->in.lookups_only;
    call.is_static = place->in.is_static;
    call.is_in_mount = place->in.IsInMount();
    call.has_path = !place->at.path.empty();
    call.to = RemoteAddr{to};
    call.make = [place = *std::move(place), make = std::move(make)] {
      return make(place);
    };
    return call;
  }
  static Found UseStat(std::optional<Place> place, int how, std::uint64_t to) {
    return Use(
        std::move(place),
        [how](const Place& at) { return names::Stat(at, how); }, to);
  }
  [[nodiscard]] Found FindStatx() const;
  [[nodiscard]] Found FindAccess() const;
  [[nodiscard]] Found FindReadLink() const;
  [[nodiscard]] Found FindAttribute(std::optional<Place> place, int how) const;
  static Found FindMode(std::optional<Place> place, std::uint64_t mode);
  static Found FindOwner(std::optional<Place> place, std::uint64_t user,
                         std::uint64_t group, int how = 0);
  [[nodiscard]] Found FindTimes() const;
  [[nodiscard]] Found FindRename() const;
  [[nodiscard]] Found FindSymlink() const;

  const Notification& call_;  // in its *at form
  const SharedPaths& names_;
  const FileTable& files_;
  const DeferredOpens& deferred_;
};

std::optional<Place> PathCallDecoder::Name(int directory,
                                           std::size_t path) const {
  auto text = Text(path);
  return text ? Resolve(directory, *std::move(text)) : std::nullopt;
}

std::optional<Place> PathCallDecoder::Resolve(int directory,
                                              std::string path) const {
  if (path.empty() || path[0] == '/' ||
      deferred_.AreaOf(directory) == Area::kNone) {
    return names_.Find(directory, std::move(path));
  }
  auto place = File(directory);
  if (place) {
    place->at.path = std::move(path);
  }
  return place;
}

std::optional<Place> PathCallDecoder::File(int fd) const {
  if (fd < 0) {
    return std::nullopt;  // AT_FDCWD is no fd for fstat, fchmod and the like
  }
  if (const auto found = deferred_.Find(fd)) {
    return names_.FindOpen(found->file.path, found->opened);
  }
  if (!files_.IsHere(fd)) {
    return names_.FindOpenDirectory(fd);
  }
  return files_.StateOf(fd) == FileTable::State::kShared
             ? names_.FindOpen(files_.FileOf(fd).path, files_.OpenedOf(fd))
             : std::nullopt;
}

std::optional<Place> PathCallDecoder::PathOrFd(std::uint64_t flags) const {
  auto path = Text(1);
  if (path && path->empty() && (flags & AT_EMPTY_PATH) != 0) {
    return File(static_cast<int>(Arg(0)));
  }
  return path ? Resolve(static_cast<int>(Arg(0)), *std::move(path))
              : std::nullopt;
}

PathCallDecoder::Found PathCallDecoder::FindStatx() const {
  constexpr std::uint64_t kKnown = AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT |
                                   AT_EMPTY_PATH | AT_STATX_SYNC_TYPE;
  const std::uint64_t flags = Arg(2);
  const auto mask = static_cast<unsigned>(Arg(3));
  if ((flags & ~kKnown) != 0 || (mask & STATX__RESERVED) != 0) {
    return std::nullopt;
  }
  return Use(
      PathOrFd(flags),
      [flags, mask](const Place& place) {
        return names::Statx(place, FollowFlagOf(flags),
                            static_cast<int>(flags & AT_STATX_SYNC_TYPE), mask);
      },
      Arg(4));
}

PathCallDecoder::Found PathCallDecoder::FindAccess() const {
  const std::uint64_t mode = Arg(2);
  const std::uint64_t flags = Arg(3);
  if ((mode & ~std::uint64_t{R_OK | W_OK | X_OK}) != 0 ||
      (flags & ~std::uint64_t{AT_SYMLINK_NOFOLLOW | AT_EACCESS}) != 0) {
    return std::nullopt;
  }
  return Use(PathAt(0), [mode, flags](const Place& at) {
    return names::CheckAccess(at, FollowFlagOf(flags), static_cast<int>(mode),
                              static_cast<int>(flags));
  });
}

PathCallDecoder::Found PathCallDecoder::FindReadLink() const {
  const auto most = static_cast<std::int32_t>(Arg(3));
  if (most <= 0) {
    return std::nullopt;
  }
  return Use(
      PathAt(0),
      [most](const Place& at) {
        return names::ReadLink(at, static_cast<std::size_t>(most));
      },
      Arg(2));
}

PathCallDecoder::Found PathCallDecoder::FindAttribute(
    std::optional<Place> place, int how) const {
  auto name = Text(1);
  if (!name) {
    return std::nullopt;
  }
  return Use(
      std::move(place),
      [how, name = *std::move(name), size = Arg(3)](const Place& at) {
        return names::GetAttribute(at, how, name, size);
      },
      Arg(2));
}

PathCallDecoder::Found PathCallDecoder::FindMode(std::optional<Place> place,
                                                 std::uint64_t mode) {
  return Use(std::move(place), [mode](const Place& at) {
    return names::ChangeMode(at, static_cast<mode_t>(mode));
  });
}

PathCallDecoder::Found PathCallDecoder::FindOwner(std::optional<Place> place,
                                                  std::uint64_t user,
                                                  std::uint64_t group,
                                                  int how) {
  return Use(std::move(place), [=](const Place& at) {
    return names::ChangeOwner(at, how, static_cast<uid_t>(user),
                              static_cast<gid_t>(group));
  });
}

PathCallDecoder::Found PathCallDecoder::FindTimes() const {
  const std::uint64_t flags = Arg(3);
  Times times;
  if (Arg(2) != 0) {
    auto read =
        ReadObject<std::array<timespec, 2>>(call_.thread, RemoteAddr{Arg(2)});
    if (!read) {
      return std::nullopt;
    }
    times = *read;
  }
  if ((flags & ~std::uint64_t{AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH}) != 0) {
    return std::nullopt;
  }
  auto place = Arg(1) == 0 && flags == 0 ? File(static_cast<int>(Arg(0)))
                                         : PathOrFd(flags);
  return Use(std::move(place), [flags, times](const Place& at) {
    return names::ChangeTimes(at, FollowFlagOf(flags), times);
  });
}

PathCallDecoder::Found PathCallDecoder::FindRename() const {
  const auto from = PathAt(0);
  if (!from) {
    return std::nullopt;
  }
  return Use(PathAt(2), [from = *from, flags = Arg(4)](const Place& at) {
    return names::Rename(from, at, static_cast<unsigned>(flags));
  });
}

PathCallDecoder::Found PathCallDecoder::FindSymlink() const {
  auto target = Text(0);
  if (!target) {
    return std::nullopt;
  }
  return Use(PathAt(1), [target = *std::move(target)](const Place& at) {
    return names::MakeLink(at, target);
  });
}

std::optional<PathCall> PathCallDecoder::Find() const {
  constexpr std::uint64_t kStatFlags =
      AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_EMPTY_PATH;
  const auto fd = static_cast<int>(Arg(0));
  switch (call_.number) {
    case SYS_fstat:
      return UseStat(File(fd), 0, Arg(1));
    case SYS_newfstatat:
      return (Arg(3) & ~kStatFlags) != 0
                 ? std::nullopt
                 : UseStat(PathOrFd(Arg(3)), FollowFlagOf(Arg(3)), Arg(2));
    case SYS_statx:
      return FindStatx();
    case SYS_faccessat2:
      return FindAccess();
    case SYS_readlinkat:
      return FindReadLink();
    case SYS_getxattr:
      return FindAttribute(Name(AT_FDCWD, 0), 0);
    case SYS_lgetxattr:
      return FindAttribute(Name(AT_FDCWD, 0), O_NOFOLLOW);
    case SYS_fgetxattr:
      return FindAttribute(File(fd), 0);
    case SYS_fchmod:
      return FindMode(File(fd), Arg(1));
    case SYS_fchmodat:
      return FindMode(PathAt(0), Arg(2));
    case SYS_fchown:
      return FindOwner(File(fd), Arg(1), Arg(2));
    case SYS_fchownat:
      return (Arg(4) & ~std::uint64_t{AT_SYMLINK_NOFOLLOW}) != 0
                 ? std::nullopt
                 : FindOwner(PathAt(0), Arg(2), Arg(3), FollowFlagOf(Arg(4)));
    case SYS_utimensat:
      return FindTimes();
    case SYS_mkdirat:
      return Use(
          PathAt(0), [mode = Arg(2), mask = names_.umask()](const Place& at) {
            return names::MakeDirectory(at, static_cast<mode_t>(mode), mask);
          });
    case SYS_unlinkat:
      return (Arg(2) & ~std::uint64_t{AT_REMOVEDIR}) != 0
                 ? std::nullopt
                 : Use(PathAt(0), [flags = Arg(2)](const Place& at) {
                     return names::Remove(at, static_cast<int>(flags));
                   });
    case SYS_renameat2:
      return FindRename();
    case SYS_symlinkat:
      return FindSymlink();
    case SYS_ftruncate:
      return Use(
          files_.IsHere(fd) || deferred_.IsFile(fd) ? File(fd) : std::nullopt,
          [size = Arg(1)](const Place& at) {
            return names::ChangeSize(at, static_cast<off_t>(size));
          });
    default:
      return std::nullopt;
  }
}

}  // namespace

Notification InAtForm(Notification call) {
  const auto forms = supervisor::AllAtForms();
  const auto form =
      std::ranges::find(forms, call.number, &supervisor::AtForm::nr);
  if (form != forms.end()) {
    call.number = static_cast<int>(
        form->Convert(CallArgs(call.args).data(), call.args.data()));
  }
  return call;
}

std::optional<PathCall> DecodePathCall(const Notification& call,
                                       const SharedPaths& names,
                                       const FileTable& files,
                                       const DeferredOpens& deferred) {
  // The analyzer loses track of a std::function in a std::optional.
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
  auto found = PathCallDecoder(InAtForm(call), names, files, deferred).Find();
  const bool looks =
      supervisor::FileCallOf(call.number).use == supervisor::FileUse::kLooks;
  return found && (looks || !found->lookups_only) ? found : std::nullopt;
}

}  // namespace ssi
