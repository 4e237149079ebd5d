#include "deputy/deputy.h"

#include <spdlog/spdlog.h>

#include "proto/session_frames.h"

namespace ssi {

Deputy::Deputy(HomeContext& context, HostPid pid, std::string command,
               Hooks hooks)
    : context_(context),
      hooks_(std::move(hooks)),
      process_(context.loop),
      placement_(context.node),
      placement_timer_(context.loop),
      leader_timer_(context.loop),
      end_timer_(context.loop),
      wait_timer_(context.loop),
      later_(context.loop),
      usage_(context, process_, [this] { return AskForCpu(); }),
      fd_table_(pid, [this] { return process_.threads.IdleGeneration(); }) {
  context.remote_jobs->users().insert(this);
  process_.pid = pid;
  process_.files = MappedFiles(context.changes->versions());
  process_.command = std::move(command);
  process_.open_files = std::make_unique<HomeFiles>(HomeFiles::Parts{
      context.loop, pid,
      fmt::format("process {} ({})", Raw(pid), process_.command), context.front,
      context.directories->directories(),
      context.read_cache ? &context.changes->cache() : nullptr,
      context.write_behind_enabled, process_.files, context.hashes,
      [this](auto type, auto id, auto parts) { SendToRemote(type, id, parts); },
      [this](int call) {
        process_.history.CountHomeCalls({{call, 1}});
      },
      [this](const auto& file, auto is_right, auto done) {
        if (auto* thread = process_.threads.Find(process_.pid)) {
          thread->calls.Open({file.number(), file.path(), file.flags(),
                              file.has_copy_of() ? std::optional(file.copy_of())
                                                 : std::nullopt,
                              std::move(is_right), std::move(done)});
        }
      },
      [this](auto then) {
        auto* thread = process_.threads.Find(process_.pid);
        thread != nullptr ? thread->calls.AfterCloses(std::move(then)) : then();
      },
      context.recorder});
}

Deputy::~Deputy() {
  process_.fiber.Abandon();
  context_.remote_jobs->users().erase(this);
  run_.reset();
  move_.reset();
}

void Deputy::MonitorFiles() {
  context_.changes->Start(context_.directories->directories());
  auto check_kept = [this] {
    const bool is_emptied = Away() && process_.stand_in &&
                            !process_.stand_in->threads().empty() &&
                            !executing_;
    return is_emptied ? process_.files.CheckKept(process_.stand_in->living())
                      : std::vector<std::uint32_t>();
  };
  kept_probe_ = process_.files.HasKeptData()
                    ? context_.changes->AddProbe(check_kept)
                    : nullptr;
}

void Deputy::ReportDeferred(const std::string& what) const {
  if (!what.empty()) {
    hooks_.spoiled(what);
  }
}

void Deputy::Note(std::string text) {
  spdlog::info("process {} ({}): {}", Raw(process_.pid), process_.command,
               text);
  process_.history.Note(context_.clock.Real(), std::move(text));
  hooks_.changed();
}

std::string Deputy::Where() const {
  return process_.Away() && process_.session ? process_.session->node()
                                             : context_.node;
}

bool Deputy::InTransit() const {
  return !moved_ && placement_.IsUnderWay();
}

std::string Deputy::Place() const {
  return placement_.IsHomeTemporarily() || InTransit() ? placement_.place()
                                                       : Where();
}

std::optional<std::string> Deputy::WhyNotMovable() const {
  if (process_.Away()) {
    return std::nullopt;
  }
  return ssi::WhyNotMovable(process_.pid, context_.baseline, Traced());
}

std::map<int, std::uint64_t> Deputy::HomeCalls() const {
  auto calls = process_.history.home_calls();
  if (!Ended()) {
    for (const auto& [nr, count] : process_.threads.Counts()) {
      calls[nr] += count;
    }
  }
  return calls;
}

AwayCallCounts Deputy::AwayCalls() const {
  return usage_.Calls();
}

bool Deputy::RegisterRequest(OnMoved moved) {
  if (moved_) {
    moved({.reason = "a migration is already under way",
           .refusal = wire::REFUSAL_OF_PROCESS});
    return false;
  }
  asked_ = context_.clock.Monotonic();
  moved_ = std::move(moved);
  return true;
}

void Deputy::Move(const std::string& node, const std::string& reason,
                  OnMoved moved) {
  if (NeedsDetour(node)) {
    MoveViaHome(node, reason, std::move(moved));
    return;
  }
  // The process keeps running at first, so a detour may become necessary during
  // the migration.
  MoveDirectly(
      node, reason,
      [this, node, reason, moved = std::move(moved)](const MoveResult& result) {
        if (result.refusal == wire::REFUSAL_OF_NODE && NeedsDetour(node)) {
          MoveViaHome(node, reason, moved);
        } else {
          moved(result);
        }
      });
}

// Only a departure from home looks up the mapped files again.
bool Deputy::NeedsDetour(const std::string& node) const {
  return placement_.state() == State::kAway && node != context_.node &&
         node != Where() && process_.open_files->HasRenamedMapping();
}

void Deputy::MoveViaHome(const std::string& node, const std::string& reason,
                         OnMoved moved) {
  MoveDirectly(
      context_.node,
      fmt::format("on its way to {}: a mapped file was renamed or removed",
                  node),
      [this, node, reason, moved = std::move(moved)](const MoveResult& result) {
        if (result.outcome == migration::Outcome::kMoved) {
          MoveDirectly(node, reason, moved);
        } else {
          moved(result);
        }
      });
}

void Deputy::MoveDirectly(const std::string& node, const std::string& reason,
                          OnMoved moved) {
  if (RegisterRequest(std::move(moved))) {
    Feed(placement::Asked{node, reason});
  }
}

void Deputy::PlaceNextProgram(HostPid thread, const std::string& node,
                              OnMoved moved) {
  if (RegisterRequest(std::move(moved))) {
    exec_thread_ = thread;
    Feed(placement::Chosen{node});
  }
}

void Deputy::MoveHeld(placement::Asked asked, bool is_at_exec, OnMoved moved) {
  RegisterRequest(std::move(moved));
  if (is_at_exec) {
    Feed(placement::Begun{asked.node, asked.reason});
  } else {
    process_.found.stopped = process_.pid;
    Feed(std::move(asked));
  }
}

void Deputy::PlaceAtEntry(const std::string& node) {
  Feed(placement::Begun{node});
}

}  // namespace ssi
