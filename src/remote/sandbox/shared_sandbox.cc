#include "remote/sandbox/shared_sandbox.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "remote/sandbox/cpu_share.h"

namespace ssi {

// An init cannot be reaped until all tracees below it have been.
SharedSandbox::~SharedSandbox() {
  ending_.clear();
}

void SharedSandbox::GiveUpIfDead() {
  if (sandbox_ && !sandbox_->Serves()) {
    dead_.push_back(std::move(sandbox_));
  }
}

Result<Sandbox*> SharedSandbox::Get() {
  GiveUpIfDead();
  if (!sandbox_) {
    SSI_ASSIGN(auto made, Sandbox::Make(kind_));
    SSI_TRY(watchdog_.Guard(made.init_pid_fd()));
    sandbox_ = std::make_unique<Sandbox>(std::move(made));
    ServeFiles();
  }
  return sandbox_.get();
}

void SharedSandbox::ServeFiles() {
  auto device = sandbox_->TakeFileDevice();
  auto server = device ? FileServer::Start(loop_, *std::move(device))
                       : std::unexpected(device.error());
  if (!server) {
    spdlog::debug("reads of home node files are forwarded: {}",
                  server.error().message);
  }
  files_ = server.value_or(nullptr);
}

std::shared_ptr<FileServer> SharedSandbox::Server() {
  return Get() ? files_ : nullptr;
}

Result<UniqueFd> SharedSandbox::OpenServed(std::uint64_t name) {
  SSI_ASSIGN(Sandbox * sandbox, Get());
  return sandbox->OpenFile(name);
}

void SharedSandbox::End(Body body) {
  body.Kill();
  ending_.push_back(std::move(body));
  ::kill(::getpid(), SIGCHLD);  // it may have died earlier
}

bool SharedSandbox::Free(const std::vector<HomePid>& tids) const {
  return std::ranges::none_of(ending_, [&](const Body& body) {
    return std::ranges::any_of(tids,
                               [&](HomePid tid) { return body.HasTid(tid); });
  });
}

void SharedSandbox::WhenFree(std::vector<HomePid> tids,
                             std::function<void()> then) {
  Poll();
  if (Free(tids)) {
    then();
  } else {
    waiting_.push_back({std::move(tids), std::move(then)});
  }
}

void SharedSandbox::SetNice(int nice) const {
  if (sandbox_) {
    SetAutogroupNice(sandbox_->init_pid(), nice);
  }
}

void SharedSandbox::Poll() {
  if (!HasNamespaces(kind_)) {
    GiveUpIfDead();  // the kernel does not kill the guests along with init
  }
  for (auto body = ending_.begin(); body != ending_.end();) {
    if (!body->TryReap()) {
      ++body;
      continue;
    }
    // Release the listener if no process uses the filter any more.
    if (sandbox_) {
      sandbox_->LetGo(body->ExclusiveListener());
    }
    body = ending_.erase(body);
  }
  std::erase_if(dead_, [](const auto& sandbox) { return sandbox->TryReap(); });
  for (auto waiting = waiting_.begin(); waiting != waiting_.end();) {
    if (Free(waiting->tids)) {
      auto then = std::move(waiting->then);
      waiting_.erase(waiting);
      then();
      waiting = waiting_.begin();  // it may have changed the list
    } else {
      ++waiting;
    }
  }
}

}  // namespace ssi
