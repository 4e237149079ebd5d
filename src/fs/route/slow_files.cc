#include "fs/route/slow_files.h"

#include <algorithm>
#include <functional>

#include "base/path_names.h"
#include "base/utf8.h"
#include "fs/route/cause_text.h"

namespace ssi {

namespace {

std::string TreeOf(const std::string& path) {
  constexpr int kDepth = 3;
  const std::string directory = DirectoryOf(path);
  std::size_t end = 0;
  for (int depth = 0; depth < kDepth && end != std::string::npos; ++depth) {
    end = directory.find('/', end + 1);
  }
  return directory.substr(0, end);
}

std::string_view AccessName(FileAccess access) {
  if (IsPathAccess(access)) {
    return "path";
  }
  return access == FileAccess::kRead ? "read" : "write";
}

}  // namespace

void SlowFiles::Add(const std::string& path, FileAccess access, SlowCause cause,
                    std::uint64_t calls) {
  constexpr std::size_t kMaxSums = 128;
  const std::tuple key(IsPathAccess(access) ? TreeOf(path) : path,
                       AccessName(access), cause);
  if (sums_.size() >= kMaxSums && !sums_.contains(key)) {
    sums_.erase(std::ranges::min_element(
        sums_, {}, [](const auto& entry) { return entry.second.calls; }));
  }
  Sum& sum = sums_.try_emplace(key, Sum{path}).first->second;
  while (!IsInOrBelow(path, sum.path)) {
    sum.path = DirectoryOf(sum.path);
  }
  sum.calls += calls;
}

void SlowFiles::Describe(
    google::protobuf::RepeatedPtrField<wire::SlowFile>& to) const {
  constexpr std::size_t kMaxListed = 5;
  std::vector<wire::SlowFile> files;
  for (const auto& [key, sum] : sums_) {
    if (sum.calls < kMinCalls) {
      continue;
    }
    const auto& [tree, access, cause] = key;
    const CauseText text = TextOf(cause);
    wire::SlowFile& file = files.emplace_back();
    file.set_path(ValidUtf8(sum.path));
    file.set_access(std::string(access));
    file.set_calls(sum.calls);
    file.set_cause(text.keyword);
    file.set_reason(text.reason);
    file.set_advice(text.advice);
  }
  std::ranges::stable_sort(files, std::greater(), &wire::SlowFile::calls);
  files.resize(std::min(files.size(), kMaxListed));
  to.Assign(files.begin(), files.end());
}

}  // namespace ssi
