#include "ssirun_warnings.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/file_system_types.h"
#include "base/mounts.h"
#include "command_line.h"
#include "fs/shared/file_stat.h"

namespace ssi {

namespace {

bool IsWritableAndWeaklyCoherent(const std::string& directory) {
  const auto file = StatFile(directory);
  const Mounts mounts = ReadMounts().value_or(Mounts());
  struct statvfs system {};
  return file && mounts.contains(file->mount) &&
         FindFileSystemType(mounts.at(file->mount).type).IsWeaklyCoherent() &&
         ::statvfs(directory.c_str(), &system) == 0 &&
         (system.f_flag & ST_RDONLY) == 0;
}

}  // namespace

std::map<std::string, std::string> IneffectiveOptions(const CLI::App& app) {
  auto value_of = [&app](const char* name) {
    const auto& values = app.get_option(name)->results();
    return values.empty() ? "" : values.back();
  };
  auto has = [&value_of](const char* name) {
    return !value_of(name).empty();
  };
  struct Rule {
    bool applies;
    std::vector<const char*> options;
    const char* why;
  };
  const std::vector<Rule> rules = {
      {has("--direct"),
       {"--rollback"},
       "with --direct: a task's files are always rolled back"},
      {!has("--restart") && !has("--direct"),
       {"--rollback", "--as-is"},
       "without --restart DIR: CMD starts from the beginning"},
      {std::ranges::all_of(app.get_option("--dfsa")->results(),
                           IsWritableAndWeaklyCoherent),
       {"--dfsa"},
       "on NFS and similar file systems unless they are mounted read-only; for "
       "a tree that nobody changes, use --dfsa-static"},
      {has("--home"),
       {"--home-clock", "--dfsa", "--dfsa-static", "--no-dfsa",
        "--no-readahead", "--no-writebehind", "--no-in-place", "--stats",
        "--verbose"},
       "with --home, which runs CMD without ssi"},
      {has("--explain"),
       {"--near", "--mem", "--cpu-bound", "--io-bound", "--home-clock",
        "--no-in-place"},
       "with --explain: CMD stays here, and the estimate ignores it"},
      {has("--direct"),
       {"--best", "--cpu-bound", "--io-bound", "--home-clock", "--dfsa",
        "--dfsa-static", "--no-dfsa", "--no-readahead", "--no-writebehind",
        "--no-in-place"},
       "with --direct: a task runs natively on the node where it starts"},
      {value_of("--engine") == "criu",
       {"--dfsa", "--dfsa-static"},
       "with --engine criu: the job uses the files of the node that it runs "
       "on"},
  };
  std::map<std::string, std::string> found;
  for (const Rule& rule : rules) {
    for (const char* name : rule.options) {
      if (rule.applies && has(name)) {
        found[name] = rule.why;
      }
    }
  }
  // Usually an unset variable in a script.
  for (const char* name : {"--on", "--near", "--stats", "--checkpoint",
                           "--restart", "--failed", "--joblog", "--assume"}) {
    if (app.count(name) > 0 && !has(name)) {
      found[name] = "with an empty value";
    }
  }
  return found;
}

void WarnOfCommandLine(const CLI::App& app,
                       const std::vector<std::string>& command) {
  for (const auto& [option, why] : IneffectiveOptions(app)) {
    WarnOfNoEffect("ssirun", option, why);
  }
  // The first thing that many users try.
  if (app.count("--on") > 0 &&
      command == std::vector<std::string>{"hostname"} &&
      ::isatty(STDERR_FILENO) != 0) {
    (void)std::fputs(
        "ssirun: a migrated process keeps the host name of its home node; "
        "`ssirun -v` shows where it runs\n",
        stderr);
  }
}

}  // namespace ssi
