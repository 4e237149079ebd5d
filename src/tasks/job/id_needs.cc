#include "tasks/job/id_needs.h"

#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "supervisor/tracer/id_proxy.h"

namespace ssi::tasks {

IdNeeds::IdNeeds()
    : other_groups_(
          static_cast<std::size_t>(std::max(::getgroups(0, nullptr), 0))) {
  (void)!::getgroups(static_cast<int>(other_groups_.size()),
                     other_groups_.data());
  std::erase(other_groups_, ::getegid());
}

bool IdNeeds::NeedsRealIds(const JobScript& script,
                           const Environment& environment) {
  // rsync takes every unmapped group for one of the user's.
  if (script.Mentions("setfacl") ||
      (!other_groups_.empty() &&
       (script.Mentions("rsync") || script.Mentions("chgrp") ||
        script.Mentions("chown")))) {
    return true;
  }
  constexpr std::size_t kMaxKnown = 10'000;
  if (known_.size() > kMaxKnown) {
    known_.clear();
  }
  auto paths = ExpandWords(script.words, environment);
  paths.insert(".");
  int lookups_left = 200;
  for (const std::string& path : paths) {
    if (!known_.contains(path) && --lookups_left < 0) {
      continue;
    }
    const auto [entry, is_new] = known_.try_emplace(path);
    entry->second = is_new ? HasOtherIds(path) : entry->second;
    if (entry->second) {
      return true;
    }
  }
  return false;
}

bool IdNeeds::HasOtherIds(const std::string& path) const {
  std::string existing = path;
  struct stat info {};
  while (::stat(existing.c_str(), &info) != 0) {
    if (!existing.contains('/')) {
      return false;
    }
    existing.erase(existing.rfind('/'));
  }
  return std::ranges::contains(other_groups_, info.st_gid) ||
         ::getxattr(existing.c_str(), kAccessAcl, nullptr, 0) > 0 ||
         ::getxattr(existing.c_str(), kDefaultAcl, nullptr, 0) > 0;
}

std::string ExplainUnmappedIds(const std::string& output) {
  constexpr std::array kSubjects = {"chgrp",       "chown", "ownership",
                                    "permissions", "acl",   "ACL"};
  if (!output.contains("Invalid argument") ||
      std::ranges::none_of(kSubjects, [&output](const char* word) {
        return output.contains(word);
      })) {
    return "";
  }
  return "under --checkpoint it could not use another group or an ACL. Name "
         "the project directory in the line, or copy without them, as by `cp "
         "-r` or `rsync -a --no-g`";
}

}  // namespace ssi::tasks
