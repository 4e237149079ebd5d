#include "ssictl_steering.h"

#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "balancer/switches.h"
#include "base/paths.h"
#include "deputy/stand_in/yama.h"
#include "node/control/control_client.h"
#include "node/up/start_ssid.h"
#include "process/procfs/processes.h"
#include "proto/states.h"
#include "ssictl_ask.h"

namespace ssi {

namespace {

// ---- single processes -------------------------------------------------------

// Periodically prints the progress of a migration. On Ctrl-C it cancels the
// migration, and re-raises SIGINT once the outcome has been printed.
//
// Threads: runs its own thread.
class MigrationWatcher {
 public:
  explicit MigrationWatcher(const NamedProcess& process) {
    sigemptyset(&signals_);
    sigaddset(&signals_, SIGRTMIN);  // stops the thread
    struct sigaction now {};
    if (::sigaction(SIGINT, nullptr, &now) == 0 && now.sa_handler != SIG_IGN) {
      sigaddset(&signals_, SIGINT);
    }
    ::pthread_sigmask(SIG_BLOCK, &signals_, &before_);
    thread_ = std::thread([this, process] { Follow(process); });
  }
  ~MigrationWatcher() {
    ::pthread_kill(thread_.native_handle(), SIGRTMIN);
    thread_.join();
    ::pthread_sigmask(SIG_SETMASK, &before_, nullptr);
    if (is_interrupted_) {
      (void)std::fflush(nullptr);
      (void)::raise(SIGINT);
    }
  }
  MigrationWatcher(const MigrationWatcher&) = delete;
  MigrationWatcher& operator=(const MigrationWatcher&) = delete;
  MigrationWatcher(MigrationWatcher&&) = delete;
  MigrationWatcher& operator=(MigrationWatcher&&) = delete;

 private:
  void Follow(const NamedProcess& process) {
    constexpr timespec kPeriod{2, 0};
    for (int got = 0; got != SIGRTMIN;) {
      got = ::sigtimedwait(&signals_, nullptr, &kPeriod);
      if (got == SIGINT) {
        GiveUp(process);
      } else if (got < 0) {
        PrintProgress(process);
      }
    }
  }

  static void PrintProgress(const NamedProcess& process) {
    wire::Request request = RequestAbout(process);
    request.mutable_why()->set_pid(process.pid);
    const auto response = AskDaemon(ControlSocketPaths(), request);
    if (response &&
        GetState(response->why().process()) == ProcessState::kMoving) {
      const std::string& progress = response->why().process().last();
      (void)Complain(progress.empty() ? "still migrating" : progress);
    }
  }

  void GiveUp(const NamedProcess& process) {
    is_interrupted_ = true;
    sigdelset(&signals_, SIGINT);
    ::pthread_sigmask(SIG_SETMASK, &signals_, nullptr);
    (void)Complain(
        "cancelling the migration if possible; press Ctrl-C again to stop "
        "waiting");
    wire::Request request = RequestAbout(process);
    request.mutable_steer()->set_pid(process.pid);
    request.mutable_steer()->set_locked(true);
    (void)AskDaemon(ControlSocketPaths(), request);
  }

  sigset_t signals_{};
  sigset_t before_{};
  bool is_interrupted_ = false;  // owned by thread_ until it is joined
  std::thread thread_;
};

// Migrates `process` to `node`, or home if `node` is empty.
int Move(const NamedProcess& process, const std::string& node) {
  wire::Request request = RequestAbout(process);
  request.mutable_move()->set_pid(process.pid);
  request.mutable_move()->set_node(node);
  request.mutable_move()->set_wait(true);
  const MigrationWatcher journey(process);
  const ProcessIdentity self(::getpid());
  const auto response =
      AskDaemon(ControlSocketPaths(), request, kSlowRequestTimeout);
  // A direct task that migrates itself resumes here, without the connection.
  if (!response && !self.Lives()) {
    return PrintLine("the task was saved, and has resumed");
  }
  if (!response) {
    return Complain(response.error().message);
  }
  const std::string name = NameOf(process);
  const auto& move = response->move();
  if (move.outcome() == wire::MoveResponse::MOVED) {
    return PrintLine(fmt::format("process {} is on {} ({:.1f} ms)", name,
                                 move.node(), move.milliseconds()));
  }
  if (response->code() == EALREADY) {
    return PrintLine(
        fmt::format("process {} is on {} already", name, move.node()));
  }
  return Complain(
      fmt::format("process {} was not moved: {}", name, move.reason()));
}

void AddMoves(CLI::App& app, int& status) {
  auto process = std::make_shared<NamedProcess>();
  auto node = std::make_shared<std::string>();
  auto* migrate = app.add_subcommand("migrate", "Migrate a process to a node");
  AddProcess(*migrate, *process)->required();
  migrate->add_option("NODE", *node, "A name from ssictl nodes")->required();
  // --wait is accepted but has no effect: the command always waits.
  migrate->add_flag_callback(
      "--wait", [] {}, "Wait for the migration (always done)");
  migrate->callback(
      [process, node, &status] { status = Move(*process, *node); });
  auto* home =
      app.add_subcommand("home", "Migrate a process back to its home node");
  AddProcess(*home, *process)->required();
  home->add_flag_callback(
      "--wait", [] {}, "Wait for the migration (always done)");
  home->callback([process, &status] { status = Move(*process, ""); });
}

void AddLocks(CLI::App& app, int& status) {
  for (bool locked : {true, false}) {
    auto process = std::make_shared<NamedProcess>();
    auto* lock = app.add_subcommand(
        locked ? "lock" : "unlock",
        locked ? "Pin a process to its current node. A migration in progress "
                 "is cancelled."
               : "Let the balancer place a process. Use it after lock or "
                 "migrate, or for a process that ssirun did not start.");
    AddProcess(*lock, *process)->required();
    lock->callback([process, locked, &status] {
      wire::Request request = RequestAbout(*process);
      request.mutable_steer()->set_pid(process->pid);
      request.mutable_steer()->set_locked(locked);
      status = Ask(request, [](const wire::Response&) { return 0; });
    });
  }
}

void AddWhere(CLI::App& app, int& status) {
  auto process = std::make_shared<NamedProcess>(::getppid());
  auto* where =
      app.add_subcommand("where", "Print the node where a process runs");
  AddProcess(*where, *process);
  where->callback([process, &status] {
    wire::Request request = RequestAbout(*process);
    // The query for "self" fails outside a job, which lets a script test
    // whether it is in one.
    request.set_any_process(process->pid != ::getppid());
    request.mutable_where()->set_pid(process->pid);
    auto response = AskDaemon(ControlSocketPaths(), request);
    if (!response && !request.any_process()) {
      // In `ssirun ssictl where`, the parent is the job's supervisor.
      request.mutable_where()->set_pid(::getpid());
      if (auto own = AskDaemon(ControlSocketPaths(), request)) {
        response = std::move(own);
      }
    }
    if (!response) {
      status = Complain(response.error().message);
      return;
    }
    const auto& found = response->processes().processes();
    status = found.empty() || found[0].where().empty()
                 ? Complain(fmt::format(
                       "{0} runs on no node now (see ssictl why {0})",
                       NameOf(*process)))
                 : PrintLine(found[0].where());
  });
}

// ---- whole nodes ------------------------------------------------------------

void AddSwitches(CLI::App& app, int& status) {
  struct Entry {
    const char* name;
    bool on;
    balancer::Switch bit;
    const char* help;
  };
  constexpr std::array<Entry, 10> kEntries = {{
      {"stay", true, balancer::kStay,
       "Stop the balancer from migrating anything off this node"},
      {"nostay", false, balancer::kStay, "Undo stay"},
      {"lstay", true, balancer::kLocalStay,
       "Like stay, but guests may still leave"},
      {"nolstay", false, balancer::kLocalStay, "Undo lstay"},
      {"quiet", true, balancer::kQuiet,
       "Stop publishing this node's load, so that it gets no work"},
      {"noquiet", false, balancer::kQuiet, "Undo quiet"},
      {"block", true, balancer::kNoGuests, "Refuse new guests"},
      {"noblock", false, balancer::kNoGuests, "Undo block"},
      {"adopt", true, balancer::kAdopt,
       "Also balance programs that ssirun did not start. They qualify after "
       "computing for 10 s."},
      {"noadopt", false, balancer::kAdopt, "Undo adopt"},
  }};
  for (const auto& entry : kEntries) {
    app.add_subcommand(entry.name, entry.help)->callback([entry, &status] {
      wire::Request request;
      auto& switches = *request.mutable_switches();
      entry.on ? switches.set_on(entry.bit) : switches.set_off(entry.bit);
      status = Ask(request, [](const wire::Response&) { return 0; });
      if (status == 0 && switches.on() == balancer::kAdopt) {
        if (const std::string why = WhyNothingIsAdopted(); !why.empty()) {
          status = Complain(why);
        } else {
          status = PrintLine(
              "this node now also balances your other programs, once they have "
              "computed for 10 s; undo with `ssictl noadopt`");
        }
      }
    });
  }
}

std::string Processes(std::uint32_t count) {
  return count == 1 ? "1 process" : fmt::format("{} processes", count);
}

bool HostsDirectTasks() {
  wire::Request request;
  request.mutable_processes();
  const auto response =
      AskDaemon(ControlSocketPaths(), request, std::chrono::seconds(2));
  return response && std::ranges::any_of(response->processes().processes(),
                                         [](const auto& process) {
                                           return process.guest() &&
                                                  process.has_direct();
                                         });
}

// Sends `request` and prints progress as each process goes home. `done`
// describes the state once all have.
int Depart(const wire::Request& request, const std::string& done) {
  // Direct tasks do not go home: they are saved, or end.
  const bool tasks = !request.has_bring() && HostsDirectTasks();
  auto response =
      AskDaemon(ControlSocketPaths(), request, kSlowRequestTimeout,
                [tasks](const wire::Response& more) {
                  const auto& departure = more.departure();
                  (void)PrintLine(fmt::format("{} of {} {}", departure.gone(),
                                              Processes(departure.all()),
                                              tasks ? "gone" : "home"));
                });
  if (!response) {
    return Complain(response.error().message);
  }
  const auto& departure = response->departure();
  for (const auto& stayed : departure.stayed()) {
    (void)Complain((tasks ? "still here: " : "did not go home: ") + stayed);
  }
  if (departure.stayed_size() > 0) {
    return 1;
  }
  return PrintLine(fmt::format("{} {}; {}", Processes(departure.all()),
                               tasks ? "gone" : "sent home", done));
}

void AddDepartures(CLI::App& app, int& status) {
  app.add_subcommand("bring", "Bring this node's processes home, and set lstay")
      ->callback([&status] {
        wire::Request request;
        request.mutable_bring();
        status = Depart(request, "they stay until `ssictl nolstay`");
      });
  app.add_subcommand("expel", "Send all guests home, and set block")
      ->callback([&status] {
        wire::Request request;
        request.mutable_expel();
        status = Depart(request, "no guest comes until `ssictl noblock`");
      });
  auto limit = std::make_shared<double>(60);
  auto* leave =
      app.add_subcommand("leave",
                         "Remove this node from the cluster. Guests and its "
                         "own processes return home, then ssid exits.");
  leave
      ->add_option("--limit", *limit,
                   "Stop waiting for processes to return home after this long")
      ->type_name("SECONDS")
      ->check(CLI::Range(0.001, 1e6))
      ->capture_default_str();
  leave->callback([leave, limit, &status] {
    wire::Request request;
    // The daemon knows the default, which is longer in an allocation.
    request.mutable_leave()->set_limit_seconds(
        leave->count("--limit") > 0 ? *limit : 0);
    auto ssid = up::FindSsid();
    status = Depart(request, "this node has left the cluster");
    // Wait for the exit: the next command may start an ssid at the same
    // address.
    if (ssid && *ssid && !up::AwaitExit(**ssid)) {
      status = Complain(
          fmt::format("ssid (pid {}) has left the cluster but has not exited",
                      (*ssid)->pid));
    }
  });
}

}  // namespace

void AddSteering(CLI::App& app, int& status) {
  AddMoves(app, status);
  AddLocks(app, status);
  AddWhere(app, status);
  AddDepartures(app, status);
  AddSwitches(app, status);
}

}  // namespace ssi
