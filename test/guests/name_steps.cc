// Seeded random path operations, each of which prints its result. Paths go
// through "..", through symlinks and out of the directory, relative to
// directory fds and to a changing working directory.
//
// usage: name_steps SEED STEPS OUT
//
// A path leads up or out (into the directory OUT) at most once, and no step
// creates a link that leads there, so nothing else can be modified.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <string>
#include <vector>

#include "guest.h"

namespace {

constexpr int kFirst = 10;  // of the open folders
constexpr unsigned kDirectories = 4;

std::uint64_t random_state = 0;
unsigned Random(unsigned below) {
  random_state = guest::Mix(random_state);
  return static_cast<unsigned>((random_state >> 16) % below);
}

std::string top;  // the folder of all steps
int step = 0;

void Say(const char* what, const std::string& name, long result,
         const std::string& more = "") {
  const char* error = result < 0 ? strerrorname_np(errno) : "";
  // Not where it is: that differs.
  std::string shown = name;
  for (auto at = shown.find(top); at != std::string::npos;
       at = shown.find(top)) {
    shown.replace(at, top.size(), "TOP");
  }
  printf("%d %s %s: %ld %s %s\n", step, what, shown.c_str(), result, error,
         more.c_str());
}

enum class Ways { kDown, kAll };

std::string AnyName(Ways ways) {
  static const std::vector<std::string> kDown = {"a", "b", "c",    "d",
                                                 "e", ".", "link", "none"};
  static const std::vector<std::string> kAway = {"..", "up", "out"};
  std::string name;
  do {
    const bool leaves = ways == Ways::kAll && Random(4) == 0;
    const auto& parts = leaves ? kAway : kDown;
    name += parts[Random(static_cast<unsigned>(parts.size()))];
    name += "/";
    ways = leaves ? Ways::kDown : ways;
  } while (Random(2) == 0);
  if (Random(20) != 0) {
    name.pop_back();
  }
  return Random(6) == 0 ? top + "/" + name : name;
}

// What is made, moved or removed: not one of the links that lead away.
std::string NameToChange() {
  while (true) {
    std::string name = AnyName(Ways::kAll);
    const auto last = name.find_last_not_of('/');
    const std::string bare = name.substr(0, last + 1);
    if (!bare.ends_with("up") && !bare.ends_with("out")) {
      return name;
    }
  }
}

int AnyDirectory() {
  return Random(2) == 0 ? AT_FDCWD
                        : kFirst + static_cast<int>(Random(kDirectories));
}

std::string Seen(const struct stat& info) {
  // Sizes of folders depend on what was in them, times on the clock.
  return std::to_string(info.st_mode) + " " + std::to_string(info.st_nlink) +
         " " + std::to_string(S_ISDIR(info.st_mode) ? 0 : info.st_size) + " " +
         std::to_string(info.st_dev) + " " +
         (info.st_mtime < 1'000'000 ? std::to_string(info.st_mtime) : "now");
}

void Look() {
  const int directory = AnyDirectory();
  const std::string name = AnyName(Ways::kAll);
  struct stat info {};
  struct statx more {};
  switch (Random(6)) {
    case 0: {
      const int result = stat(name.c_str(), &info);
      Say("stat", name, result, Seen(info));
      return;
    }
    case 1: {
      const int result = lstat(name.c_str(), &info);
      Say("lstat", name, result, Seen(info));
      return;
    }
    case 2: {
      const int result =
          statx(directory, name.c_str(), AT_SYMLINK_NOFOLLOW, STATX_ALL, &more);
      Say("statx", name, result,
          std::to_string(more.stx_mode) + " " +
              std::to_string(makedev(more.stx_dev_major, more.stx_dev_minor)) +
              " " + std::to_string(more.stx_mnt_id));
      return;
    }
    case 3: {
      char text[4096] = {};
      const long size =
          readlinkat(directory, name.c_str(), text, 1 + Random(4095));
      Say("readlinkat", name, size,
          text[0] == '/' ? "elsewhere" : std::string(text));
      return;
    }
    case 4:
      Say("faccessat", name,
          faccessat(directory, name.c_str(), static_cast<int>(Random(8)), 0));
      return;
    default: {
      // glibc's fstat rejects a negative fd without asking the kernel.
      const int result =
          directory < 0 ? static_cast<int>(syscall(SYS_fstat, directory, &info))
                        : fstat(directory, &info);
      Say("fstat", std::to_string(directory), result, Seen(info));
      return;
    }
  }
}

void Make() {
  const int directory = AnyDirectory();
  const std::string name = NameToChange();
  switch (Random(5)) {
    case 0:
    case 1:
      Say("mkdirat", name, mkdirat(directory, name.c_str(), 0777));
      return;
    case 2:
      Say("symlinkat", name,
          symlinkat(AnyName(Ways::kDown).c_str(), directory, name.c_str()));
      return;
    case 3:
      Say("linkat", name,
          linkat(directory, NameToChange().c_str(), AT_FDCWD, name.c_str(), 0));
      return;
    default: {
      const int file = openat(directory, name.c_str(),
                              O_RDWR | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0666);
      struct stat info {};
      long changed = -1;
      if (file >= 0) {
        changed = fchmod(file, 0600 + Random(0200)) +
                  ftruncate(file, static_cast<off_t>(Random(999))) +
                  fstat(file, &info);
        SSI_OK(close(file));
      }
      Say("openat", name, file < 0 ? -1 : 0,
          std::to_string(changed) + " " + Seen(info));
      return;
    }
  }
}

void Remove() {
  const int directory = AnyDirectory();
  const std::string name = NameToChange();
  const int flags = Random(2) == 0 ? AT_REMOVEDIR : 0;
  Say("unlinkat", name, unlinkat(directory, name.c_str(), flags));
}

void Change() {
  const int directory = AnyDirectory();
  const std::string name = NameToChange();
  const timespec times[] = {{static_cast<time_t>(Random(9999)), 0},
                            {static_cast<time_t>(Random(9999)), 0}};
  switch (Random(4)) {
    case 0:
      Say("fchmodat", name,
          fchmodat(directory, name.c_str(), 0700 + Random(0100), 0));
      return;
    case 1:
      Say("utimensat", name,
          utimensat(directory, name.c_str(), times, AT_SYMLINK_NOFOLLOW));
      return;
    default: {
      const int other = AnyDirectory();
      const std::string target = NameToChange();
      Say("renameat", name + " " + target,
          renameat2(directory, name.c_str(), other, target.c_str(),
                    Random(3) == 0 ? RENAME_NOREPLACE : 0));
      return;
    }
  }
}

// The working folder, open ones, the mask.
void Move() {
  const std::string name = AnyName(Ways::kDown);
  const int number = kFirst + static_cast<int>(Random(kDirectories));
  switch (Random(6)) {
    case 0:
      Say("chdir", name, chdir(name.c_str()));
      return;
    case 1:
      Say("chdir", top, chdir(top.c_str()));
      return;
    case 2:
      Say("fchdir", "", fchdir(number));
      return;
    case 3:
      Say("umask", "", umask(Random(0100)));
      return;
    case 4:
      Say("dup2", "",
          dup2(number, kFirst + static_cast<int>(Random(kDirectories))));
      return;
    default: {
      const int opened = open(Random(2) == 0 ? top.c_str() : name.c_str(),
                              O_RDONLY | O_DIRECTORY | O_CLOEXEC);
      Say("open", name, opened < 0 ? -1 : 0);
      if (opened >= 0) {
        SSI_OK(dup2(opened, number));
        SSI_OK(close(opened));
      }
      return;
    }
  }
}

void Step() {
  switch (Random(8)) {
    case 0:
    case 1:
    case 2:
      Look();
      return;
    case 3:
    case 4:
      Make();
      return;
    case 5:
      Remove();
      return;
    case 6:
      Change();
      return;
    default:
      Move();
      return;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) {
    return 64;
  }
  random_state = strtoull(argv[1], nullptr, 10);
  const int steps = atoi(argv[2]);
  SSI_OK(syscall(SYS_close_range, 3, ~0U, 0));
  char made[] = "names.XXXXXX";
  SSI_TRUE(mkdtemp(made) != nullptr);
  SSI_OK(chdir(made));
  char* const here = get_current_dir_name();
  SSI_TRUE(here != nullptr);
  const std::string above = here;
  free(here);
  top = above + "/in";
  SSI_OK(mkdir("in", 0700));
  SSI_OK(symlink(argv[3], "in/out"));
  SSI_OK(symlink("..", "in/up"));
  SSI_OK(symlink("a/b", "in/link"));
  SSI_OK(chdir("in"));
  puts("begin");
  (void)fflush(stdout);
  for (step = 1; step <= steps; ++step) {
    Step();
    if (step % 20 == 0) {  // time for a move
      guest::Pace(4);
    }
  }
  SSI_OK(chdir(above.c_str()));
  SSI_OK(chdir(".."));
  puts("end");
  (void)fflush(stdout);
  execlp("rm", "rm", "-rf", above.c_str(), nullptr);
}
