#include "node/web/server.h"

#include <limits>
#include <utility>

#include "base/files.h"
#include "node/web/actions.h"
#include "node/web/assets.h"
#include "node/web/metrics.h"
#include "node/web/origin.h"
#include "node/web/task_routes.h"

namespace ssi::web {

namespace {

using namespace std::chrono_literals;

// Lifetime of a cached snapshot. Clients poll once a second.
constexpr Nanos kSnapshotMaxAge = 700ms;
// Reading the state of submitted jobs asks Slurm.
constexpr Nanos kTasksMaxAge = 60s;
// Response timeout. A migration of many gigabytes takes longer; the page then
// finds the outcome in the list of migrations, and its few connections stay
// free.
constexpr Nanos kPatience = 2s;

HttpAnswer Json(const google::protobuf::Message& message) {
  return {.body = ShortJson(message)};
}

HttpAnswer MetricsResponse(const wire::Picture& picture,
                           const wire::TaskCheckpoints& tasks, bool open) {
  return {.type = open ? "application/openmetrics-text; version=1.0.0; "
                         "charset=utf-8"
                       : "text/plain; version=0.0.4; charset=utf-8",
          .body = MetricsText(
              picture, tasks,
              open ? MetricsFormat::kOpenMetrics : MetricsFormat::kText)};
}

// Sends only the first response given for a request.
struct OneAnswer {
  OneAnswer(Loop& loop, HttpRespond then)
      : respond(std::move(then)), limit(loop) {}

  void Give(HttpAnswer answer) {
    limit.Stop();
    if (auto once = std::exchange(respond, nullptr)) {
      once(std::move(answer));
    }
  }

  HttpRespond respond;
  Timer limit;
};

}  // namespace

HttpAnswer HttpError(unsigned status, const std::string& text) {
  wire::Response response;
  response.set_error(text);
  return {.status = status, .body = ShortJson(response)};
}

Server::Server(Loop& loop, const Clock& clock, Identity identity, Ask ask)
    : loop_(loop),
      clock_(clock),
      identity_(std::move(identity)),
      ask_(std::move(ask)),
      access_(clock),
      sample_timer_(loop),
      connections_(
          loop, [this](const HttpRequest& request, const HttpRespond& respond) {
            Handle(request, respond);
          }) {}

Result<std::uint16_t> Server::Listen(std::uint32_t port) {
  if (port > std::numeric_limits<std::uint16_t>::max()) {
    return Fail(ErrorCode::kInvalid, "{} is not a valid port", port);
  }
  auto known = port == 0 ? listeners_.begin()
                         : listeners_.find(static_cast<std::uint16_t>(port));
  if (known != listeners_.end()) {
    return known->first;
  }
  SSI_ASSIGN(auto listener,
             proto::Listener::Make(loop_, fmt::format("127.0.0.1:{}", port),
                                   [this](UniqueFd socket) {
                                     connections_.Add(std::move(socket));
                                   }));
  const std::string& address = listener->address();
  auto bound = ParseNumber<std::uint16_t>(
      std::string_view(address).substr(address.rfind(':') + 1));
  if (listeners_.empty()) {
    Look();
  }
  listeners_[*bound] = std::move(listener);
  return *bound;
}

wire::Response Server::IssueLink(const wire::WebRequest& request) {
  wire::Response response;
  auto port = Listen(request.port());
  auto link =
      port && !request.metrics() ? access_.MakeLink() : Result<std::string>();
  if (!port || !link) {
    response.set_error(port ? link.error().message : port.error().message);
    return response;
  }
  auto& web = *response.mutable_web();
  if (request.metrics()) {
    web.set_link(fmt::format("http://127.0.0.1:{}/metrics", *port));
    web.set_secret(identity_.metrics_secret);
  } else {
    // Browsers never send the URL fragment to a server.
    web.set_link(fmt::format("http://127.0.0.1:{}/#{}", *port, *link));
  }
  return response;
}

void Server::Look() {
  wire::Request request;
  request.mutable_nodes();
  ask_(request,
       [this, alive = std::weak_ptr(alive_)](const wire::Response& response) {
         if (!alive.expired()) {
           past_.Add(response.nodes());
         }
       });
  sample_timer_.Start(Past::kEvery, [this] { Look(); });
}

void Server::Handle(const HttpRequest& request, const HttpRespond& respond) {
  if (!IsLoopbackHost(request.host)) {
    respond(
        HttpError(421, "this page is only served at 127.0.0.1 and localhost"));
    return;
  }
  if (!request.origin.empty() && !IsSameOrigin(request.origin, request.host)) {
    respond(HttpError(403, "cross-origin requests are not allowed"));
    return;
  }
  if (request.method != "GET" && request.method != "POST") {
    respond(HttpError(405, "only GET and POST"));
    return;
  }
  if (request.path == "/api/session" && request.method == "POST") {
    ServeSession(request, respond);
  } else if (request.path == "/metrics") {
    ServeMetrics(request, respond);
  } else if (request.path.starts_with("/api/")) {
    HandleData(request, respond);
  } else if (auto asset = FindAsset(request.path)) {
    respond({.type = std::string(asset->type),
             .body = std::string(asset->contents)});
  } else {
    respond(HttpError(404, "not found: " + request.path));
  }
}

void Server::ServeSession(const HttpRequest& request,
                          const HttpRespond& respond) {
  auto session = access_.Enter(request.secret);
  if (!session) {
    respond(HttpError(401, session.error().message));
    return;
  }
  wire::WebResponse given;
  given.set_secret(*session);
  respond(Json(given));
}

void Server::ServeMetrics(const HttpRequest& request,
                          const HttpRespond& respond) {
  if (!IsSameSecret(request.secret, identity_.metrics_secret)) {
    respond(HttpError(401, "unauthorized: see `ssictl web --metrics`"));
    return;
  }
  const bool open = request.accept.contains("application/openmetrics-text");
  if (tasks_time_ && clock_.Monotonic() - *tasks_time_ < kTasksMaxAge) {
    GatherMetrics(open, respond);
    return;
  }
  using Tasks = std::optional<wire::TaskCheckpoints>;
  threads_.Run<Tasks>(
      ReadTaskCheckpoints, [this, open, respond](const Tasks& tasks) {
        if (!tasks) {
          respond(HttpError(503, "Slurm or the file server does not answer"));
          return;
        }
        tasks_time_ = clock_.Monotonic();
        tasks_ = *tasks;
        GatherMetrics(open, respond);
      });
}

void Server::GatherMetrics(bool open, const HttpRespond& respond) {
  auto answer = std::make_shared<OneAnswer>(loop_, respond);
  answer->limit.Start(kPatience, [answer] {
    answer->Give(HttpError(503, "a job of this node does not answer"));
  });
  Gather(ask_, Scope::kNode,
         [answer, open, tasks = tasks_,
          now = clock_.Real()](wire::Picture picture) {
           picture.set_time(InSeconds(now));
           answer->Give(MetricsResponse(picture, tasks, open));
         });
}

void Server::HandleData(const HttpRequest& request,
                        const HttpRespond& respond) {
  if (!access_.IsOpen(request.secret)) {
    respond(HttpError(
        401, "This session has expired. `ssictl web` prints a new link."));
  } else if (request.path == "/api/picture") {
    ServePicture(respond);
  } else if (request.path == "/api/past") {
    respond(Json(past_.Tell()));
  } else if (request.path == "/api/request" && request.method == "POST") {
    Act(request, respond);
  } else if (IsTaskRoute(request)) {
    threads_.Run<HttpAnswer>([request] { return AnswerTaskRoute(request); },
                             respond);
  } else {
    respond(HttpError(404, "not found: " + request.path));
  }
}

void Server::ServePicture(const HttpRespond& respond) {
  if (!picture_.empty() &&
      clock_.Monotonic() - picture_time_ < kSnapshotMaxAge) {
    respond({.body = picture_});
    return;
  }
  waiting_.push_back(respond);
  if (waiting_.size() > 1) {
    return;  // a snapshot is already being gathered
  }
  Gather(ask_, Scope::kCluster,
         [this, alive = std::weak_ptr(alive_)](wire::Picture picture) {
           if (alive.expired()) {
             return;
           }
           picture.set_time(InSeconds(clock_.Real()));
           picture.set_node(identity_.node);
           Trim(picture);
           picture_ = ShortJson(picture);
           picture_time_ = clock_.Monotonic();
           for (const auto& waits : std::exchange(waiting_, {})) {
             waits({.body = picture_});
           }
         });
}

void Server::Act(const HttpRequest& request, const HttpRespond& respond) {
  auto action = ParseAction(request.body);
  if (!action) {
    respond(HttpError(400, action.error().message));
    return;
  }
  auto answer = std::make_shared<OneAnswer>(loop_, respond);
  answer->limit.Start(
      kPatience, [answer] { answer->Give({.status = 202, .body = "{}"}); });
  ask_(*action, [answer](const wire::Response& response) {
    answer->Give(Json(response));
  });
}

}  // namespace ssi::web
