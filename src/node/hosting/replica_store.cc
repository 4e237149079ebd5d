#include "node/hosting/replica_store.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include <fmt/ranges.h>

#include "base/clock.h"
#include "base/files.h"
#include "base/paths.h"
#include "base/strings.h"
#include "checkpoint/manifest.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/layout.h"
#include "checkpoint/store/store.h"
#include "fs/shared/file_hash.h"
#include "node/control/job_router.h"
#include "process/procfs/processes.h"

namespace ssi {

namespace {

using checkpoint::Manifest;
using checkpoint::Store;

constexpr std::string_view kPrograms = "kept/";

// Temporary paths, which the next writer removes if this one is killed
// (checkpoint/store/store.h).
std::string IncomingPath(const std::string& job, unsigned number) {
  return checkpoint::TemporaryPath(job, number, "coming");
}
std::string IncomingProgramsPath(const std::string& job, unsigned number) {
  return checkpoint::TemporaryPath(job, number, "programs");
}

Result<std::vector<std::string>> Begin(const std::string& job, unsigned number,
                                       const wire::ReplicaBegin& begin) {
  SSI_ASSIGN(auto store, Store::OpenToWrite(job));
  // They would displace this one, and may be all that is left of their job.
  SSI_ASSIGN(const auto numbers, store.Numbers());
  if (!numbers.empty() && numbers.back() > number) {
    return Fail(ErrorCode::kDenied,
                "{} holds checkpoint {} of another run with this directory: "
                "restart that run, or remove it there",
                job, numbers.back());
  }
  for (const auto& directory :
       {IncomingPath(job, number), IncomingProgramsPath(job, number)}) {
    SSI_TRY(checkpoint::RemoveDirectory(directory));
    SSI_TRY(MakeMissingDirectories(directory));
  }
  std::vector<std::string> missing;
  for (const auto& program : begin.programs()) {
    if (!checkpoint::IsPathBelow(program)) {
      return Fail(ErrorCode::kProtocol, "invalid program path {}", program);
    }
    if (::access(fmt::format("{}/{}{}", job, kPrograms, program).c_str(),
                 F_OK) != 0) {
      missing.push_back(program);
    }
  }
  return missing;
}

Status WritePart(const std::string& job, unsigned number,
                 const wire::ReplicaPart& part) {
  if (!checkpoint::IsPathBelow(part.path())) {
    return Fail(ErrorCode::kProtocol, "invalid file path {}", part.path());
  }
  const bool program = part.path().starts_with(kPrograms);
  const std::string path = program
                               ? IncomingProgramsPath(job, number) + "/" +
                                     part.path().substr(kPrograms.size())
                               : IncomingPath(job, number) + "/" + part.path();
  SSI_TRY(MakeMissingDirectories(std::filesystem::path(path).parent_path()));
  SSI_ASSIGN(UniqueFd file,
             Open(path, O_WRONLY | O_CREAT, program ? 0700 : 0600));
  if (::lseek(file.get(), static_cast<off_t>(part.offset()), SEEK_SET) < 0) {
    return FailErrno(errno, "write {}", path);
  }
  return WriteAll(file.get(), part.data().data(), part.data().size());
}

// Verifies the hash of a received program and moves it into the store.
Status TakeProgram(Store& store, const checkpoint::KeptProgram& program,
                   const std::string& coming) {
  if (program.sha256().empty()) {
    return {};  // the checkpoint has no copy of it
  }
  const std::string target = store.programs().PathOf(program);
  if (::access(target.c_str(), F_OK) == 0) {
    return {};
  }
  const std::string path = coming + "/" + ToHex(program.sha256());
  SSI_ASSIGN(UniqueFd file, Open(path, O_RDONLY));
  SSI_ASSIGN(std::string hash, Sha256OfFile(file.get(), program.size()));
  if (hash != program.sha256()) {
    return Fail(ErrorCode::kInvalid, "{} was corrupted in transit",
                program.path());
  }
  if (::rename(path.c_str(), target.c_str()) != 0) {
    return FailErrno(errno, "rename {}", path);
  }
  return {};
}

Status VerifyAndCommit(const std::string& job, unsigned number, unsigned keep) {
  SSI_ASSIGN(auto store, Store::OpenToWrite(job));
  const std::string coming = IncomingPath(job, number);
  SSI_ASSIGN(const Manifest manifest, checkpoint::ReadManifestIn(coming));
  SSI_TRY(checkpoint::CheckCheckpoint(coming, manifest));
  const std::string programs = IncomingProgramsPath(job, number);
  for (const auto& program : manifest.programs()) {
    SSI_TRY(TakeProgram(store, program, programs));
  }
  SSI_ASSIGN(UniqueFd directory, Open(job, O_RDONLY | O_DIRECTORY));
  if (::syncfs(directory.get()) != 0) {
    return FailErrno(errno, "sync {}", job);
  }
  SSI_TRY(checkpoint::RemoveDirectory(store.PathOf(number)));
  if (::rename(coming.c_str(), store.PathOf(number).c_str()) != 0) {
    return FailErrno(errno, "rename {}", coming);
  }
  SSI_TRY(checkpoint::RemoveDirectory(programs));
  SSI_TRY(checkpoint::SyncPath(job));
  return store.Prune(keep);
}

}  // namespace

void ReplicaStore::OnRequest(const wire::ReplicaRequest& request,
                             const Respond& respond) {
  const std::string& name = request.job();
  if (!checkpoint::IsPathBelow(name) || name.find('/') != name.npos ||
      name[0] == '.' || directory_.empty()) {
    respond(ErrorResponse("this node keeps no checkpoints under that name"));
    return;
  }
  const std::string job = directory_ + "/" + name;
  switch (request.step_case()) {
    case wire::ReplicaRequest::kBegin: {
      auto missing = Begin(job, request.number(), request.begin());
      wire::Response response;
      if (missing) {
        response.mutable_replica()->mutable_missing()->Add(missing->begin(),
                                                           missing->end());
      } else {
        response = ErrorResponse(missing.error().message);
      }
      respond(std::move(response));
      return;
    }
    case wire::ReplicaRequest::kPart:
      respond(AsResponse(WritePart(job, request.number(), request.part())));
      return;
    case wire::ReplicaRequest::kEnd:
      Complete(job, request.number(), request.end().keep(), respond);
      return;
    case wire::ReplicaRequest::kForget:
      respond(AsResponse(checkpoint::RemoveDirectory(job)));
      return;
    case wire::ReplicaRequest::STEP_NOT_SET:
      respond(ErrorResponse("this ssid does not support the request"));
      return;
  }
}

void ReplicaStore::Complete(const std::string& job, unsigned number,
                            unsigned keep, const Respond& respond) {
  auto& task = tasks_[job];
  if (task) {
    respond(
        ErrorResponse("the node is still verifying the previous checkpoint"));
    return;
  }
  auto status = std::make_shared<Status>();
  task = std::make_unique<migration::BulkTask>(
      loop_,
      [status, job, number, keep] {
        *status = VerifyAndCommit(job, number, std::max(1U, keep));
      },
      [this, job, status, respond] {
        tasks_.erase(job);
        respond(AsResponse(*status));
      });
}

void ReplicaStore::List(wire::JobsResponse& jobs) const {
  std::error_code none;
  for (const auto& entry :
       std::filesystem::directory_iterator(directory_, none)) {
    auto store = Store::OpenToRead(entry.path());
    auto numbers = store ? store->Numbers() : std::unexpected(store.error());
    auto manifest = numbers ? store->Read(numbers->back())
                            : std::unexpected(numbers.error());
    if (!manifest) {
      continue;
    }
    wire::JobStatus& job = *jobs.add_jobs();
    job.set_is_replica(true);
    job.set_job(manifest->job());
    job.set_home(manifest->node());
    job.set_command(
        OneLine(fmt::format("{}", fmt::join(manifest->command(), " "))));
    job.set_started_at(InSeconds(Nanos(manifest->job_started_at())));
    auto& kept = *job.mutable_checkpoints();
    kept.set_folder(entry.path());
    kept.set_newest(numbers->back());
    kept.set_taken_at(
        InSeconds(Nanos(static_cast<std::int64_t>(manifest->taken_at()))));
  }
}

}  // namespace ssi
