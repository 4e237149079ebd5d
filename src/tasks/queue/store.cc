#include "tasks/queue/store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/clock.h"
#include "base/files.h"
#include "base/paths.h"
#include "base/state_dirs.h"
#include "base/unique_fd.h"
#include "tasks/batch/journal/journal_file.h"
#include "tasks/run_directory.h"

namespace ssi::queue {

namespace {

constexpr std::string_view kQueueFormat = "ssi queue 1 ";

std::string HeaderFor(std::string_view bytes) {
  return fmt::format("{}{:016x}\n", kQueueFormat, batch::HashOfText(bytes));
}

Status WriteStored(const std::string& path,
                   const google::protobuf::MessageLite& message) {
  const std::string bytes = message.SerializeAsString();
  return WriteFileAtomically(path, HeaderFor(bytes) + bytes, 0600);
}

Status ReadStored(const std::string& path,
                  google::protobuf::MessageLite& message) {
  SSI_ASSIGN(const std::string text, ReadFile(path));
  SSI_TRY(CheckTrusted(path));
  if (text.starts_with("ssi queue ") && !text.starts_with(kQueueFormat)) {
    return Fail(ErrorCode::kUnsupported, "a later release of ssi wrote {}",
                path);
  }
  const std::string bytes = text.substr(text.find('\n') + 1);
  return text.starts_with(HeaderFor(bytes)) && message.ParseFromString(bytes)
             ? Status()
             : Fail(ErrorCode::kInvalid, "{} is damaged", path);
}

Status SyncEntries(const std::string& directory) {
  SSI_ASSIGN(const UniqueFd fd, Open(directory, O_RDONLY | O_DIRECTORY));
  return ::fsync(fd.get()) == 0 || errno == EINVAL
             ? Status()
             : FailErrno(errno, "sync {}", directory);
}

}  // namespace

Result<Store> Store::Current() {
  SSI_ASSIGN(const std::string state, UseStateDir());
  SSI_TRY(MakePrivateDir(state + "/queue"));
  std::error_code error;
  Store store(std::filesystem::canonical(state, error) / "queue");
  for (const char* name : {kAll, kActive, kBlocked, "requests", "pools"}) {
    if (::mkdir(store.File(name).c_str(), 0700) == 0) {
      SSI_TRY(SyncEntries(store.path()));
      SSI_TRY(SyncEntries(state));
    }
  }
  return store;
}

std::vector<Store> Store::All() {
  std::vector<Store> stores;
  for (const std::string& state : AllStateDirs()) {
    if (CheckPrivateDir(state + "/queue")) {
      stores.emplace_back(state + "/queue");
    }
  }
  return stores;
}

bool Store::IsHandedOver() const {
  return ::access(File("handed-over").c_str(), F_OK) == 0;
}

std::set<std::uint32_t> Store::Ids(const char* list) const {
  std::set<std::uint32_t> ids;
  for (const auto& name :
       tasks::NamesIn(File(list)).value_or(std::vector<std::string>())) {
    if (const auto id = ParseNumber<std::uint32_t>(name)) {
      ids.insert(*id);
    }
  }
  return ids;
}

Status Store::List(const char* list, std::uint32_t id) const {
  SSI_TRY(Open(Entry(list, id), O_WRONLY | O_CREAT, 0600));
  return SyncEntries(File(list));
}

void Store::Unlist(const char* list, std::uint32_t id) const {
  ::unlink(Entry(list, id).c_str());
}

Status Store::WriteJob(const Job& job, const std::string& script) const {
  const std::string directory = Directory(job.id());
  if (::mkdir(directory.c_str(), 0700) != 0) {
    return FailErrno(errno, "create {}", directory);
  }
  SSI_TRY(WriteFileAtomically(Script(job.id()), script, 0700));
  SSI_TRY(WriteStored(directory + "/job", job));
  SSI_TRY(SyncEntries(directory));
  return SyncEntries(File(kAll));
}

Result<Job> Store::ReadJob(std::uint32_t id) const {
  Job job;
  SSI_TRY(ReadStored(Directory(id) + "/job", job));
  return job;
}

Status Store::WriteTemplate(Template pool) const {
  pool.facts.set_settings(pool.settings.SerializeAsString());
  SSI_TRY(WriteStored(File("pools/" + pool.settings.name()), pool.facts));
  return SyncEntries(File("pools"));
}

Result<Store::Template> Store::ReadTemplate(const std::string& name) const {
  Template pool;
  SSI_TRY(ReadStored(File("pools/" + name), pool.facts));
  (void)pool.settings.ParseFromString(
      pool.facts.settings());  // it has passed the checksum
  return pool;
}

Result<std::string> Store::AddRequest(const std::string& text) const {
  std::string path = File(fmt::format(
      "requests/{}-{}.request", SystemClock().Real().count(), ::getpid()));
  SSI_TRY(WriteFileAtomically(path, text, 0600));
  return path;
}

std::vector<std::string> Store::Requests() const {
  std::vector<std::string> paths;
  for (const auto& name : tasks::NamesIn(File("requests")).value_or(paths)) {
    if (name.ends_with(".request")) {
      paths.push_back(File("requests/" + name));
    }
  }
  std::ranges::sort(paths);
  return paths;
}

bool Store::HasWork() const {
  return !Ids(kActive).empty() || !Requests().empty();
}

}  // namespace ssi::queue
