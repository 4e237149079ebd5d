#include "relay/restarted_job.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <iterator>

#include "base/files.h"
#include "base/shell_word.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/job_files.h"
#include "checkpoint/files/roll_back.h"
#include "checkpoint/restart.h"
#include "checkpoint/space/fork_into.h"
#include "checkpoint/space/space_place.h"
#include "checkpoint/streams/saved_streams.h"

namespace ssi {

namespace {

using checkpoint::Difference;
using checkpoint::Manifest;
using checkpoint::Store;

std::string Lines(const std::vector<std::string>& lines) {
  return fmt::format("\n  {}", fmt::join(lines, "\n  "));
}

checkpoint::Runner ThisRunner() {
  return {NodeName(), ::getppid(), ::time(nullptr)};  // ssirun's, the front
}

bool IsBelow(const std::string& path, const std::string& folder) {
  return !folder.empty() && path.starts_with(folder + "/");
}

// Is there once the job has ended well: nobody needs its checkpoints any more.
std::string EndOf(const std::string& folder) {
  return folder + "/ended";
}

// More of them tell a user nothing new.
std::string SomeLines(const std::vector<Difference>& differences) {
  constexpr std::size_t kMost = 20;
  std::vector<std::string> lines;
  for (const auto& difference : differences) {
    if (lines.size() == kMost) {
      lines.push_back(fmt::format("and {} more", differences.size() - kMost));
      break;
    }
    lines.push_back(Describe(difference));
  }
  return Lines(lines);
}

// Takes those for which `is_one` holds out of `all`.
template <typename IsOne>
std::vector<Difference> Take(std::vector<Difference>& all, IsOne is_one) {
  auto rest = std::stable_partition(all.begin(), all.end(), is_one);
  std::vector<Difference> taken(std::make_move_iterator(all.begin()),
                                std::make_move_iterator(rest));
  all.erase(all.begin(), rest);
  return taken;
}

// What a job has made of a file that it then removed, as gzip does, is the only
// copy of the data, and a rollback would move it in with the checkpoints.
Status CheckNothingIsLost(std::vector<Difference> differences,
                          const std::string& temporary_folder) {
  const auto gone = Take(differences, [&](const Difference& one) {
    return one.kind == Difference::Kind::kGone && !one.can_be_undone &&
           !one.left_out && !IsBelow(one.path, temporary_folder);
  });
  if (gone.empty() || differences.empty()) {
    return {};
  }
  return Fail(ErrorCode::kInvalid,
              "the job may need files that cannot be put back:{}\nRestore "
              "them, or create empty ones if the job does not read them. "
              "--as-is goes on with all files as they are",
              SomeLines(gone));
}

}  // namespace

std::string NodeName() {
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return name.data();
}

Result<checkpoint::RunningCopy> BeginFirstCopy(const std::string& folder) {
  SSI_ASSIGN(auto store, Store::OpenToWrite(folder));
  SSI_ASSIGN(auto copy, checkpoint::RunningCopy::Lock(folder, ThisRunner()));
  SSI_ASSIGN(auto numbers, store.Numbers());
  if (!numbers.empty() && ::access(EndOf(folder).c_str(), F_OK) == 0) {
    SSI_TRY(store.Prune(0));
  } else if (!numbers.empty()) {
    return Fail(ErrorCode::kInvalid,
                "{} has checkpoints of another job. `ssirun --restart {} "
                "--rollback` goes on with that one; a new job needs a folder "
                "of its own",
                folder, ShellWord(folder));
  }
  ::unlink(EndOf(folder).c_str());
  return copy;
}

void NoteEnd(const std::string& folder) {
  (void)Open(EndOf(folder), O_WRONLY | O_CREAT, 0600);
}

Result<checkpoint::RunningCopy> BeginNextCopy(const std::string& folder) {
  SSI_TRY(Store::OpenToRead(folder));  // there must be one
  SSI_ASSIGN(auto copy, checkpoint::RunningCopy::Lock(folder, ThisRunner()));
  ::unlink(EndOf(folder).c_str());
  return copy;
}

Result<RestartedJob> RestartedJob::Choose(const std::string& folder) {
  SSI_ASSIGN(auto store, Store::OpenToWrite(folder));
  SSI_ASSIGN(auto numbers, store.Numbers());
  if (numbers.empty()) {
    return Fail(ErrorCode::kInvalid, "{} has no checkpoint", folder);
  }
  const unsigned newest = numbers.back();
  SSI_ASSIGN(Manifest manifest, store.Read(newest));
  SSI_ASSIGN(auto reasons, CheckRestart(store, newest, manifest));
  if (!reasons.empty()) {
    return Fail(ErrorCode::kUnsupported, "the job cannot go on here:{}",
                Lines(reasons));
  }
  return RestartedJob(std::move(store), newest, std::move(manifest));
}

Result<JobFolder> RestartedJob::MakeTemporaryFolder() const {
  return manifest_.temporary_folder().empty()
             ? JobFolder::Make()
             : JobFolder::MakeAgain(manifest_.temporary_folder());
}

// Those in its temporary folder: nobody misses what they were until now.
Status RestartedJob::SettleOwn(std::vector<checkpoint::Difference> files,
                               ChangedFiles changed) const {
  std::vector<std::string> lost;
  for (const auto& file : files) {
    if (!file.can_be_undone) {
      lost.push_back(Describe(file));
    }
  }
  if (!lost.empty() && changed != ChangedFiles::kAsIs) {
    return Fail(ErrorCode::kUnsupported,
                "temporary files of the job were too large for its checkpoint "
                "(--save-limit), and are not as it knew them:{}",
                Lines(lost));
  }
  for (auto& file : files) {
    if (file.can_be_undone && file.other_type == 0 &&
        file.kind != checkpoint::Difference::Kind::kGone) {
      ::unlink(file.path.c_str());
    }
  }
  std::erase_if(files, [](const auto& file) {
    return file.other_type == 0 &&
           file.kind == checkpoint::Difference::Kind::kNew;
  });
  for (auto& file : files) {
    if (file.other_type == 0) {
      file.kind = checkpoint::Difference::Kind::kGone;
    }
  }
  SSI_TRY(RollBack(store_, number_, manifest_, files));
  return {};
}

// What needs no word of the user's.
Status RestartedJob::SettleUnasked(
    std::vector<Difference>& differences, ChangedFiles changed,
    const TellUser& say, const checkpoint::OtherWriters& others) const {
  auto own = Take(differences, [this](const auto& difference) {
    return IsBelow(difference.path, manifest_.temporary_folder());
  });
  SSI_TRY(SettleOwn(std::move(own), changed));
  std::vector<Difference> put_back;
  Take(differences, [&](const auto& difference) {
    const OutputNow now = JudgeOutput(manifest_, difference, others);
    if (now == OutputNow::kPutBack) {
      put_back.push_back(difference);
    }
    return now != OutputNow::kNone;
  });
  auto theirs = Take(differences, [&others](const auto& difference) {
    return others.Have(difference.path);
  });
  if (!theirs.empty() && changed != ChangedFiles::kAsIs) {
    say("other programs write to these, which stay as they are:" +
        SomeLines(theirs));
  }
  auto memory = Take(differences, [changed](const auto& difference) {
    return difference.is_memory && (changed != ChangedFiles::kAsIs ||
                                    checkpoint::LiesInMemory(difference.path));
  });
  put_back.insert(put_back.end(), memory.begin(), memory.end());
  SSI_ASSIGN(std::string kept, RollBack(store_, number_, manifest_, put_back));
  if (!kept.empty()) {
    say("the job's output is as the checkpoint knew it; what it was until now "
        "is in " +
        kept);
  }
  return {};
}

Status RestartedJob::SettleFiles(ChangedFiles changed, const TellUser& say,
                                 const checkpoint::OtherWriters& others) const {
  SSI_ASSIGN(auto differences, CompareFiles(store_, manifest_));
  if (changed == ChangedFiles::kRefuse) {
    auto asked = differences;
    std::erase_if(asked, [&](const auto& difference) {
      return IsBelow(difference.path, manifest_.temporary_folder()) ||
             JudgeOutput(manifest_, difference, others) != OutputNow::kNone ||
             others.Have(difference.path) || difference.is_memory;
    });
    if (!asked.empty()) {
      return Fail(ErrorCode::kInvalid,
                  "files are not as the checkpoint knew them:{}\n--rollback "
                  "puts them back, --as-is goes on with them",
                  SomeLines(asked));
    }
  }
  if (changed == ChangedFiles::kRollBack) {
    SSI_TRY(CheckNothingIsLost(differences, manifest_.temporary_folder()));
  }
  SSI_TRY(SettleUnasked(differences, changed, say, others));
  if (differences.empty() || changed != ChangedFiles::kRollBack) {
    return {};
  }
  const auto lost = Take(differences, [](const auto& difference) {
    return !difference.can_be_undone;
  });
  if (std::ranges::any_of(lost, &Difference::left_out)) {
    return Fail(ErrorCode::kUnsupported,
                "files were too large for the checkpoint (--save-limit), and "
                "are not as it knew them:{}\n--as-is goes on with all files as "
                "they are",
                SomeLines(lost));
  }
  if (!lost.empty()) {
    say("these cannot be put back, and the job goes on without that:" +
        SomeLines(lost));
  }
  SSI_ASSIGN(std::string kept,
             RollBack(store_, number_, manifest_, differences));
  say("files are as the checkpoint knew them" +
      (kept.empty() ? "" : "; what they were until now is in " + kept));
  return {};
}

std::vector<std::string> RestartedJob::Command() const {
  if (manifest_.command().empty()) {
    return {"the job"};  // for messages
  }
  return {manifest_.command().begin(), manifest_.command().end()};
}

checkpoint::ClockTimes RestartedJob::Clocks() const {
  using std::chrono::nanoseconds;
  return {nanoseconds(manifest_.clocks().monotonic()),
          nanoseconds(manifest_.clocks().boottime())};
}

Status RestartedJob::EnterWorkingFolder() const {
  if (!manifest_.working_folder().empty() &&
      ::chdir(manifest_.working_folder().c_str()) != 0) {
    return FailErrno(errno, "the job's folder {}", manifest_.working_folder());
  }
  return {};
}

void RestartedJob::GiveInput(checkpoint::Streams& streams) const {
  if (NeedsSavedInput(manifest_)) {
    streams.BeginInputWith(manifest_.unread_input(), manifest_.input_ended());
  }
}

// criu takes a file that it is given under its name without the first letter as
// it is: the user's own descriptor, with its position. One under its whole name
// it opens once more for each place where the job had it open.
Result<std::string> RestartedJob::KeyFor(const checkpoint::Stream& stream,
                                         int now) const {
  if (!checkpoint::IsFile(stream)) {
    return stream.key();
  }
  const bool is_file = checkpoint::Streams::IsFile(now);
  if (stream.open_twice() && stream.fd() == STDIN_FILENO && !is_file) {
    return Fail(ErrorCode::kUnsupported,
                "the job reads its input {} at two places, and here it is no "
                "file",
                stream.path());
  }
  return stream.key().substr(stream.open_twice() && is_file ? 0 : 1);
}

Result<pid_t> RestartedJob::Restore(const std::string& criu) {
  std::vector<UniqueFd> kept;
  std::vector<checkpoint::InheritedStream> streams;
  for (const auto& stream : manifest_.streams()) {
    // criu has its own 0, 1 and 2.
    SSI_ASSIGN(UniqueFd copy, Duplicate(stream.fd()));
    SSI_ASSIGN(std::string key, KeyFor(stream, copy.get()));
    streams.push_back({std::move(key), copy.get()});
    kept.push_back(std::move(copy));
  }
  checkpoint::SpacePlace place(criu);
  SSI_ASSIGN(HostPid root,
             RestoreJob(store_, number_, manifest_, place, streams));
  // A new space would count from 3, like every other one.
  (void)checkpoint::ContinuePidsAfter(
      manifest_.numbers().empty() ? Raw(root)
                                  : std::ranges::max(manifest_.numbers()));
  return Raw(root);
}

}  // namespace ssi
