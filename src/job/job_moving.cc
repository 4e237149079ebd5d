// The job as a whole, on its way to another node.
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include <spdlog/spdlog.h>

#include "base/files.h"
#include "job/job.h"
#include "job/open_host.h"
#include "job/stats.h"
#include "process/private_memory.h"
#include "process/stat_fields.h"
#include "proto/message.h"

namespace ssi {

namespace {

// In the id of a request that has come from the job's home (kRequest): ids of
// this node's daemon are counted from 1.
constexpr std::uint64_t kFromHome = std::uint64_t{1} << 63;

}  // namespace

// ---- requests from its home -------------------------------------------------

void Job::OnHomeRequest(std::string_view text) {
  wire::Request request;
  if (!proto::DecodeMessage(std::as_bytes(std::span(text)), request)) {
    return;
  }
  request.set_id(request.id() | kFromHome);
  // There it is the ssirun at home, here the job host.
  if (request.has_move()) {
    request.mutable_move()->set_pid(options_.front);
  } else if (request.has_why()) {
    request.mutable_why()->set_pid(options_.front);
  } else if (request.has_where()) {
    request.mutable_where()->set_pid(options_.front);
  } else if (request.has_steer()) {
    request.mutable_steer()->set_pid(options_.front);
  } else if (request.has_checkpoint()) {
    request.mutable_checkpoint()->set_pid(options_.front);
  }
  OnRequest(request);
}

void Job::Respond(const wire::Request& request, wire::Response response) {
  if (request.id() == 0) {
    return;  // nobody has asked
  }
  if ((request.id() & kFromHome) != 0) {
    response.set_id(request.id() & ~kFromHome);
    SendText(FrontMessage::Kind::kResponse, response.SerializeAsString());
    return;
  }
  response.set_id(request.id());
  if (link_) {
    link_->Respond(response);
  }
}

// ---- moving -----------------------------------------------------------------

bool Job::IsWhole(const wire::MoveRequest& move) const {
  return options_.moves_whole && move.pid() == options_.front;
}

void Job::OnWholeMoveRequest(const wire::Request& request) {
  const auto& move = request.move();
  const std::string node = move.node().empty() ? places_->node : move.node();
  if (move.asker() == wire::MoveRequest::PERSON) {
    steered_.insert(options_.front);
  }
  if (!departure_ || main_status_) {
    Respond(request, StaysWhereItIs(node,
                                    "nothing can save it here: see its first "
                                    "messages",
                                    EBUSY));
  } else if (departure_->busy()) {
    auto refused = StaysWhereItIs(node, "it is on its way already", EBUSY);
    refused.mutable_move()->set_refusal(wire::REFUSAL_ANOTHER);
    Respond(request, std::move(refused));
  } else if (node == places_->node) {
    Respond(request, StaysWhereItIs(node, "it is there already", EALREADY));
  } else if (move.has_to()) {
    Depart(request);
  } else if (!options_.away_from.empty()) {
    Respond(request,
            StaysWhereItIs(
                node, fmt::format("its home, {}, moves it", options_.away_from),
                EBUSY));
  } else {
    OpenSessionFor(request);
  }
}

void Job::OpenSessionFor(const wire::Request& request) {
  const std::string node = request.move().node();
  if (!link_) {
    Respond(request, StaysWhereItIs(node, "this node's ssid is gone", EBUSY));
    return;
  }
  OpenHost(*link_, places_->node, options_.front, options_.command[0], request,
           [this, request](Opened opened) {
             if (opened) {
               OnWholeMoveRequest(*opened);
             } else {
               Respond(request, std::move(opened.error()));
             }
           });
}

void Job::Depart(const wire::Request& request) {
  const auto& move = request.move();
  JobDeparture::Destination to;
  to.node = move.node();
  to.session = move.to();
  to.is_home = to.node == options_.away_from;
  const std::string reason = move.reason().empty() ? "ssictl" : move.reason();
  to.history = [this, node = to.node, reason] {
    return HistoryWith(node, reason);
  };
  departure_->Begin(to, [this, request, node = to.node](
                            const Result<JobDeparture::Moved>& moved) {
    if (!moved) {
      NoteMove(fmt::format("not moved {} -> {}: {}", places_->node, node,
                           moved.error().message));
      Respond(request, StaysWhereItIs(node, moved.error().message, EBUSY));
      return;
    }
    wire::Response response;
    auto& done = *response.mutable_move();
    done.set_outcome(wire::MoveResponse::MOVED);
    done.set_node(node);
    constexpr double kPerSecond = 1000;
    done.set_milliseconds(InSeconds(moved->whole) * kPerSecond);
    done.set_bytes(moved->bytes);
    Respond(request, std::move(response));
    // What is here of the job is stopped, and dies with its space.
    loop_.Post([] { ::_exit(0); });
  });
}

// `--on` and `--best`: CMD has begun here, and all of it goes there at once.
void Job::PlaceWhole() {
  const std::string node =
      options_.on.empty() ? registered_.best() : options_.on;
  if (!options_.moves_whole || options_.restore || node.empty() ||
      node == places_->node) {
    return;
  }
  wire::Request request;
  auto& move = *request.mutable_move();
  move.set_pid(options_.front);
  move.set_node(node);
  move.set_reason("its user wants it there");
  if (!options_.on.empty()) {
    steered_.insert(options_.front);
  }
  OnWholeMoveRequest(request);
}

// Of all its processes while they were here, also of those that have ended.
CpuTime Job::UsedByAll() const {
  // proc_pid_stat(5): user and system time, its own and that of its children.
  constexpr std::array<std::size_t, 2> kTimes = {14, 16};
  rusage ended{};
  ::getrusage(RUSAGE_CHILDREN, &ended);
  CpuTime used{InNanos(ended.ru_utime), InNanos(ended.ru_stime)};
  for (pid_t pid : Members()) {
    auto stat = StatFields::Read(HostPid{pid});
    for (std::size_t field : kTimes) {
      used.user += stat ? stat->Time(field) : Nanos(0);
      used.system += stat ? stat->Time(field + 1) : Nanos(0);
    }
  }
  return used;
}

wire::ProcessStats Job::StatsOfWhole() const {
  wire::ProcessStats stats = options_.history.stats();
  stats.set_pid(options_.front);
  stats.set_command(Joined(options_.command));
  auto* cpu = stats.mutable_cpu();
  auto here = std::find_if(cpu->begin(), cpu->end(), [this](const auto& node) {
    return node.node() == places_->node;
  });
  wire::NodeCpu& sum = here == cpu->end() ? *stats.add_cpu() : *here;
  const CpuTime used = UsedByAll();
  sum.set_node(places_->node);
  sum.set_user(sum.user() + InSeconds(used.user));
  sum.set_system(sum.system() + InSeconds(used.system));
  return stats;
}

wire::JobHistory Job::HistoryWith(const std::string& node,
                                  const std::string& reason) const {
  wire::JobHistory history = options_.history;
  const double now = InSeconds(clock_.Real());
  history.set_moves(history.moves() + 1);
  auto& line = *history.add_lines();
  line.set_time(now);
  line.set_text(
      fmt::format("all of it moved {} -> {}: {}", places_->node, node, reason));
  *history.mutable_stats() = StatsOfWhole();
  auto& hop = *history.mutable_stats()->add_hops();
  hop.set_from(places_->node);
  hop.set_to(node);
  hop.set_moved(true);
  hop.set_reason(reason);
  hop.set_time(now);
  return history;
}

void Job::NoteMove(const std::string& text) {
  spdlog::info("{}", text);
  auto& line = *options_.history.add_lines();
  line.set_time(InSeconds(clock_.Real()));
  line.set_text(text);
}

// ---- what the balancer sees of it -------------------------------------------

wire::ProcessStatus Job::StatusOfWhole() {
  wire::ProcessStatus status;
  status.set_pid(options_.front);
  status.set_command(CommandOf(main_));
  status.set_job(id_);
  status.set_home(places_->node);
  status.set_where(places_->node);
  status.set_state("home");
  status.set_steered(steered_.contains(options_.front));
  std::uint64_t memory = 0;
  auto members = Members();
  for (pid_t pid : members) {
    memory += PrivateMemoryOf(HostPid{pid});
  }
  const CpuTime used = UsedByAll();
  status.set_hops(options_.history.moves());
  if (!options_.history.lines().empty()) {
    status.set_last(options_.history.lines().rbegin()->text());
  }
  status.set_memory(memory);
  status.set_cpu_home(InSeconds(used.user + used.system));
  status.set_whole(static_cast<std::uint32_t>(members.size()));
  return status;
}

bool Job::IsFromHome(const wire::Request& request) {
  return (request.id() & kFromHome) != 0;
}

}  // namespace ssi
