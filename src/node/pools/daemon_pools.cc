// Connects the worker pools to the daemon's other components.
#include "node/daemon.h"
#include "node/pools/pools.h"

namespace ssi {

void Daemon::StartPools() {
  Pools::Hooks hooks;
  hooks.work.ask = std::bind_front(&Daemon::OnRequest, this);
  hooks.work.processes = [this](const Respond& respond) {
    requests_->List({}, [this, respond](wire::Response response) {
      balancing_->Measure(*response.mutable_processes());
      respond(std::move(response));
    });
  };
  hooks.work.job =
      std::bind_front(&ControlServer::RegistrationOf, control_.get());
  hooks.work.unsatisfied = [this] {
    return slots_->Unsatisfied();
  };
  hooks.nodes = std::bind_front(&Daemon::Nodes, this);
  hooks.on_report = [this](const std::string& node, bool suspended, Nanos at) {
    suspensions_->OnBatchSystemReport(node, suspended, at);
  };
  pools_ = std::make_unique<Pools>(loop_, clock_, self_, key_, batches_,
                                   std::move(hooks));
  pools_->Start();
}

}  // namespace ssi
