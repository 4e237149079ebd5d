#include "node/pools/drain.h"

#include <algorithm>

#include "balancer/switches.h"

namespace ssi {

namespace {

// The steps of DrainWorker(). Each pending request holds a copy.
struct WorkerDrain {
  AskSelf ask;
  std::string node;
  std::string successor;

  using Step = void (WorkerDrain::*)(const wire::Response&) const;

  void Send(wire::Request request, Step next) const {
    request.set_at(node);
    ask(request, [drain = *this, next](const wire::Response& response) {
      if (next != nullptr && response.error().empty() && !response.more()) {
        (drain.*next)(response);
      }
    });
  }

  void Block() const {
    wire::Request request;
    request.mutable_switches()->set_on(balancer::kNoGuests);
    Send(request, &WorkerDrain::List);
  }

  void List(const wire::Response& /*blocked*/) const {
    wire::Request request;
    request.mutable_processes();
    Send(request, &WorkerDrain::Evacuate);
  }

  // `leave` passes guests on to other workers, but kills the tasks that it
  // cannot save. `expel` waits for those tasks, but sends guests home.
  void Evacuate(const wire::Response& listed) const {
    wire::Response rest = listed;
    auto& processes = *rest.mutable_processes()->mutable_processes();
    const auto guest = std::ranges::find_if(processes, [](const auto& process) {
      return process.guest() && !process.has_direct();
    });
    wire::Request request;
    if (std::ranges::none_of(processes, &wire::ProcessStatus::has_direct)) {
      Leave({});
    } else if (guest == processes.end() || successor.empty()) {
      request.mutable_expel();
      Send(request, &WorkerDrain::Leave);
    } else {
      request.set_at(guest->home());
      wire::MoveRequest& move = *request.mutable_move();
      move.set_pid(guest->pid());
      move.set_node(successor);
      move.set_asker(wire::MoveRequest::BALANCER);
      move.set_reason("its worker ends soon");
      processes.erase(guest);
      ask(request, [drain = *this, rest](const wire::Response& response) {
        if (!response.more()) {
          drain.Evacuate(rest);
        }
      });
    }
  }

  void Leave(const wire::Response& expelled) const {
    if (expelled.departure().stayed().empty()) {
      wire::Request request;
      request.mutable_leave();
      Send(request, nullptr);
    }
  }
};

}  // namespace

void DrainWorker(const AskSelf& ask, const std::string& node,
                 const std::string& successor) {
  WorkerDrain{ask, node, successor}.Block();
}

}  // namespace ssi
