#include "tasks/home/service.h"

#include <sys/socket.h>

#include <algorithm>

#include "tasks/home/task_requests.h"

namespace ssi::tasks {

namespace {

// After this, a connection is offered to another task if there is one.
constexpr Nanos kTimeToAccept = std::chrono::seconds(1);
constexpr Nanos kPauseAfterLostTunnel = std::chrono::seconds(1);

}  // namespace

Service::Service(Worker::Context& context, const PortOption& option,
                 TaskTable& tasks, const WorkerSet& workers, HomePort::Say say)
    : context_(context),
      option_(option),
      tasks_(tasks),
      workers_(workers),
      port_(option, std::move(say),
            std::bind_front(&Service::OnConnection, this)),
      review_(context.loop),
      update_(context.loop) {}

// ---- tunnels ----------------------------------------------------------------

void Service::Update() {
  for (auto at = links_.begin(); at != links_.end();) {
    const Worker* worker = workers_.Find(at->first);
    if (worker == nullptr || worker->state() == Worker::State::kEnded) {
      OnLost(at->second);
      at = links_.erase(at);
    } else {
      ++at;
    }
  }
  for (const auto& worker : workers_.all()) {
    if (worker->state() == Worker::State::kReady) {
      Connect(*worker, links_[worker->id()]);
    }
  }
  if (!tasks_.all().empty()) {
    deliver_until_.reset();
  }
  Assign();
  if (!waiting_.empty()) {
    WakeIfBusy();
  }
}

void Service::Connect(const Worker& worker, Link& link) {
  if (link.dial || clock_.Monotonic() < link.retry_at) {
    return;
  }
  Tunnel::Hooks hooks;
  hooks.on_open = [this, &link] {
    link.tunnel->Send({TunnelNote::Kind::kWatch, option_.task_port,
                       static_cast<std::uint64_t>(option_.idle.count())});
  };
  hooks.on_note = std::bind_front(&Service::OnNote, this, std::ref(link));
  hooks.on_closed = std::bind_front(&Service::Forget, this);
  hooks.on_lost = [this, &link] {
    OnLost(link);
    update_.Start(kPauseAfterLostTunnel, context_.on_change);
    Assign();
  };
  link.dial = std::make_unique<proto::Dial>(
      context_.loop, worker.session(), proto::Purpose::kBulk,
      [this, &link, hooks](Result<proto::Dial::Dialed> dialed) {
        if (!dialed) {
          std::function(hooks.on_lost)();  // which destroys the original
          return;
        }
        link.tunnel = std::make_unique<Tunnel>(
            context_.loop, std::move(dialed->socket), dialed->context,
            proto::TlsRole::kClient, context_.silence, hooks);
      });
}

void Service::OnLost(Link& link) {
  for (auto at = routes_.begin(); at != routes_.end();) {
    const auto [connection, route] = *at++;
    if (route.link == &link) {
      offers_.contains(connection) ? TakeBack(connection) : Forget(connection);
    }
  }
  link = {};
  link.retry_at = clock_.Monotonic() + kPauseAfterLostTunnel;
}

void Service::OnNote(Link& link, const TunnelNote& note) {
  using enum TunnelNote::Kind;
  const std::uint64_t task = note.value;
  if (note.kind == kListening) {
    link.listening[task] = {};
  } else if (note.kind == kRefused) {
    link.listening.erase(task);
    TakeBack(note.subject);
  } else if (note.kind == kOpened) {
    if (auto offer = offers_.extract(note.subject)) {
      link.tunnel->Carry(note.subject, std::move(offer.mapped().socket));
    } else {
      link.tunnel->Reset(note.subject);
    }
  } else if (const DirectTask* idle = tasks_.Find(task);
             note.kind == kIdle && idle != nullptr && waiting_.empty() &&
             !counts_.contains(task)) {
    TaskCommand command;
    command.set_save_and_stop(kIdleReason);
    Command(workers_, *idle, command);
  }
  Assign();
}

// ---- connections ------------------------------------------------------------

void Service::OnConnection(UniqueFd socket) {
  if (waiting_.size() >= SOMAXCONN) {
    waiting_.pop_front();  // its client has probably given up
  }
  waiting_.push_back(std::move(socket));
  WakeIfBusy();
  Assign();
}

// The host's next frame shows that its node is alive.
bool Service::IsOverdue(const Route& route) {
  const auto backend = route.link->listening.find(route.task);
  return backend != route.link->listening.end() &&
         backend->second.overdue_at > route.link->tunnel->last_received();
}

std::optional<Service::Route> Service::Choose() {
  std::optional<Route> best;
  std::tuple<bool, std::size_t, std::uint64_t> best_rank;
  for (auto& [host, link] : links_) {
    for (const auto& [id, backend] : link.listening) {
      const DirectTask* task = tasks_.Find(id);
      const auto count = counts_.find(id);
      const std::tuple rank(IsOverdue({&link, id}),
                            count == counts_.end() ? 0 : count->second,
                            backend.last_connection);
      if (task != nullptr && task->state == DirectTask::State::kRunning &&
          task->host == host && (!best || rank < best_rank)) {
        best = {&link, id};
        best_rank = rank;
      }
    }
  }
  return best;
}

void Service::Assign() {
  while (const auto route = waiting_.empty() ? std::nullopt : Choose()) {
    const std::uint64_t connection = ++last_connection_;
    route->link->listening.at(route->task).last_connection = connection;
    routes_[connection] = *route;
    ++counts_[route->task];
    offers_[connection] = {std::move(waiting_.front()), clock_.Boot()};
    waiting_.pop_front();
    route->link->tunnel->Send(
        {TunnelNote::Kind::kOpen, connection, route->task});
  }
  if (!offers_.empty() && !review_.running()) {
    review_.Start(kTimeToAccept / 4, [this] { ReviewOffers(); });
  }
}

void Service::TakeBack(std::uint64_t connection) {
  if (auto offer = offers_.extract(connection)) {
    waiting_.push_front(std::move(offer.mapped().socket));
    Forget(connection);
  }
}

void Service::Forget(std::uint64_t connection) {
  const std::uint64_t task = routes_.extract(connection).mapped().task;
  if (--counts_.at(task) == 0) {
    counts_.erase(task);
  }
}

void Service::ReviewOffers() {
  const Nanos now = clock_.Boot();
  std::vector<std::uint64_t> late;
  for (const auto& [connection, offer] : offers_) {
    const Route& route = routes_.at(connection);
    const auto backend = route.link->listening.find(route.task);
    if (now - offer.made_at > kTimeToAccept &&
        backend != route.link->listening.end()) {
      backend->second.overdue_at = now;
      late.push_back(connection);
    }
  }
  if (const auto other = Choose(); other && !IsOverdue(*other)) {
    std::ranges::for_each(late, std::bind_front(&Service::TakeBack, this));
  }
  Assign();
}

void Service::WakeIfBusy() {
  DirectTask* dormant = nullptr;
  for (const auto& [id, task] : tasks_.all()) {
    if (task.state == DirectTask::State::kDormant) {
      dormant = tasks_.Find(id);
    } else if (!counts_.contains(id)) {
      return;
    }
  }
  if (dormant != nullptr) {
    tasks_.Wake(*dormant);
    context_.on_change();
  }
}

bool Service::IsDelivering() {
  constexpr Nanos kTimeToDeliver = std::chrono::seconds(5);
  const Nanos now = clock_.Monotonic();
  deliver_until_ = deliver_until_.value_or(now + kTimeToDeliver);
  const bool is_delivering =
      now < deliver_until_ && std::ranges::any_of(
                                  links_,
                                  [](const auto& link) {
                                    return link.second.tunnel &&
                                           link.second.tunnel->IsDelivering();
                                  });
  if (is_delivering) {
    update_.Start(std::chrono::milliseconds(20), context_.on_change);
  }
  return is_delivering;
}

}  // namespace ssi::tasks
