#include "fs/home/fd_table_cache.h"

#include <map>

#include "base/fiber.h"
#include "process/descriptors/file_descriptions.h"

namespace ssi {
namespace {

std::map<HostPid, FdTableCache*>& FdTableCaches() {
  thread_local std::map<HostPid, FdTableCache*> caches;
  return caches;
}

}  // namespace

FdTableCache::FdTableCache(HostPid pid, Generation generation)
    : pid_(pid), generation_(std::move(generation)) {
  FdTableCaches()[pid] = this;
}

FdTableCache::~FdTableCache() {
  FdTableCaches().erase(pid_);
}

FdLinks FdTableCache::Read(HostPid pid) {
  Fiber::YieldIfDue();
  const auto found = FdTableCaches().find(pid);
  const auto generation = found == FdTableCaches().end()
                              ? std::nullopt
                              : found->second->generation_();
  if (generation && generation == found->second->read_at_) {
    return found->second->links_;
  }
  auto links = FdLinksOf(pid);
  if (links && generation && HasPrivateFdTable(pid)) {
    found->second->read_at_ = generation;
    found->second->links_ = *links;
  }
  return std::move(links).value_or(FdLinks());
}

}  // namespace ssi
