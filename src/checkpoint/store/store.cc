#include "checkpoint/store/store.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <limits>
#include <set>

#include "base/files.h"
#include "base/paths.h"
#include "checkpoint/manifest.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/store/packing.h"

namespace ssi::checkpoint {

namespace {

constexpr const char* kProgramsName = "kept";

Result<std::vector<std::string>> NamesIn(const std::string& directory) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end;
       !error && at != end; at.increment(error)) {
    names.push_back(at->path().filename());
  }
  if (error) {
    return FailErrno(error.value(), "{}", directory);
  }
  return names;
}

// Matches drafts (".13.4711") and partly removed checkpoints (".9.old").
bool IsLeftover(const std::string& name) {
  auto dot = name.find('.', 1);
  return name[0] == '.' && dot != std::string::npos &&
         ParseNumber<unsigned>(name.substr(1, dot - 1));
}

Status RemoveLeftovers(const std::string& directory) {
  SSI_ASSIGN(auto names, NamesIn(directory));
  for (const auto& name : names) {
    if (IsLeftover(name)) {
      SSI_TRY(RemoveDirectory(directory + "/" + name));
    }
  }
  return {};
}

}  // namespace

Store::Store(std::string directory)
    : directory_(std::move(directory)),
      programs_(directory_ + "/" + kProgramsName) {}

Result<Store> Store::OpenToWrite(const std::string& directory) {
  SSI_TRY(MakeMissingDirectories(directory + "/" + kProgramsName));
  return Store(directory);
}

Result<Store> Store::OpenToRead(const std::string& directory) {
  Store store(directory);
  SSI_ASSIGN(auto numbers, store.Numbers());
  if (numbers.empty()) {
    return Fail(ErrorCode::kInvalid, "no complete checkpoint in {}", directory);
  }
  return store;
}

Result<std::vector<unsigned>> Store::Numbers() const {
  SSI_ASSIGN(auto names, NamesIn(directory_));
  std::vector<unsigned> numbers;
  for (const auto& name : names) {
    auto number = ParseNumber<unsigned>(name);
    if (number && std::to_string(*number) == name) {
      numbers.push_back(*number);
    }
  }
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

std::string Store::PathOf(unsigned number) const {
  return fmt::format("{}/{}", directory_, number);
}

Result<Draft> Store::Begin() const {
  SSI_TRY(RemoveLeftovers(directory_));
  SSI_ASSIGN(auto numbers, Numbers());
  unsigned number = numbers.empty() ? 1 : numbers.back() + 1;
  return Draft::Begin(fmt::format("{}/.{}.{}", directory_, number, ::getpid()),
                      PathOf(number));
}

Result<Manifest> Store::Read(unsigned number) const {
  std::string path = PathOf(number) + "/" + kManifestName;
  SSI_ASSIGN(std::string bytes,
             ReadFile(path, std::numeric_limits<std::int32_t>::max()));
  auto manifest = ReadManifest(bytes);
  return manifest ? manifest
                  : std::unexpected(manifest.error().WithContext(path));
}

Status Store::CheckFiles(unsigned number, const Manifest& manifest) const {
  for (const auto& file : manifest.stored()) {
    SSI_TRY(Check(PathOf(number), file));
  }
  return {};
}

Status Store::Prune(unsigned keep) {
  SSI_ASSIGN(auto numbers, Numbers());
  if (numbers.size() <= keep) {
    return {};
  }
  numbers.resize(numbers.size() - keep);
  for (unsigned number : numbers) {
    // Rename first, so that a numbered directory is never incomplete.
    std::string old = fmt::format("{}/.{}.old", directory_, number);
    if (::rename(PathOf(number).c_str(), old.c_str()) != 0) {
      return FailErrno(errno, "remove {}", PathOf(number));
    }
    SSI_TRY(RemoveDirectory(old));
  }
  return RemoveUnusedPrograms();
}

Status Store::RemoveUnusedPrograms() {
  SSI_ASSIGN(auto numbers, Numbers());
  std::set<std::string> used;
  for (unsigned number : numbers) {
    // Give up on an unreadable manifest: it may need any of the programs.
    SSI_ASSIGN(Manifest manifest, Read(number));
    for (const auto& program : manifest.programs()) {
      used.insert(program.sha256());
    }
  }
  return programs_.RemoveOthers(used);
}

}  // namespace ssi::checkpoint
