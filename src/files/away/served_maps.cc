#include "files/away/served_maps.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include "fs/within.h"

namespace ssi {

ServedMaps::ServedMaps(LocalFiles& files, ServedSandbox& sandbox,
                       std::function<void(std::uint32_t file)> ask)
    : files_(files),
      sandbox_(sandbox),
      ask_(std::move(ask)),
      pages_([this] { OnBroken(); }) {
  files_.ServeFrom(this);
}

ServedMaps::~ServedMaps() {
  files_.ServeFrom(nullptr);
  for (const Served& one : served_) {
    one.server->Remove(one.name);
  }
}

Result<UniqueFd> ServedMaps::Serve(const MappedFile& file) {
  const auto server = sandbox_.Server();
  if (!server) {
    return Fail(ErrorCode::kUnsupported, "this node cannot serve files");
  }
  auto name = std::make_shared<std::uint64_t>(0);
  FileServer::Hooks hooks;
  hooks.fetch = [this, id = file.id, name, weak = std::weak_ptr(server)](
                    const ServedFile::Question& question) {
    const migration::WantedPages wanted{
        id, static_cast<std::uint32_t>(question.range.size),
        question.range.offset};
    pages_.Ask(wanted, [name, weak, asked = question.id](auto pages) {
      if (auto there = weak.lock()) {
        there->Reply(*name, asked,
                     pages ? ServedFile::Answer{0, *std::move(pages)}
                           : ServedFile::Answer{pages.error().sys_errno, ""});
      }
    });
  };
  hooks.reachable = [this] {
    const bool connected = pages_.Connected();
    misses_ += connected ? 0U : 1U;
    return connected;
  };
  *name = server->Add(file.size, "", std::move(hooks));
  ask_(file.id);
  SSI_ASSIGN(UniqueFd opened, sandbox_.OpenServed(*name));
  server->OnOpened(*name);
  SSI_ASSIGN(UniqueFd own, Duplicate(opened.get()));
  const std::scoped_lock lock(mutex_);
  served_.push_back({file.id, server, *name,
                     std::make_shared<const UniqueFd>(std::move(own))});
  return opened;
}

// The kernel waits for reads that are under way: they end without the loop, but
// not without a connection. So the loop waits for it, but not for long.
void ServedMaps::OnChanged(std::uint32_t file, std::uint64_t size) {
  constexpr std::chrono::milliseconds kLimit{50};
  for (const Served& one : served_) {
    if (one.file == file) {
      (void)DoWithin(kLimit, [one, size](LookedAt&) {
        one.server->Change(one.name, size);
        struct stat info {};
        (void)::fstat(one.opened->get(), &info);  // the kernel learns the size
      });
    }
  }
}

// This node's loop can be among those who wait for a page, and would never see
// the next connection.
void ServedMaps::OnBroken() {
  ++misses_;
  const std::scoped_lock lock(mutex_);
  for (const Served& one : served_) {
    one.server->FailOutsiders(one.name);
  }
}

}  // namespace ssi
