#include "node/monitor/feed.h"

#include <fmt/format.h>

#include "base/text_format.h"

namespace ssi::monitor {

namespace {

constexpr Nanos kSlow = std::chrono::seconds(3);

}  // namespace

Feed::Feed(Loop& loop, const std::vector<std::string>& control_sockets,
           Model& model, std::function<void()> on_update)
    : model_(model),
      on_update_(std::move(on_update)),
      link_(loop, control_sockets) {}

std::string Feed::Trouble() const {
  if (failure_) {
    return failure_->message;
  }
  Nanos now = clock_.Boot();
  if (nodes_asked_ && now - *nodes_asked_ > kSlow) {
    return fmt::format("ssid has not answered for {}: data is stale",
                       FormatDuration(now - *nodes_asked_));
  }
  if (processes_asked_ && now - *processes_asked_ > kSlow) {
    return fmt::format(
        "a job has not answered for {}: the process list is stale",
        FormatDuration(now - *processes_asked_));
  }
  return "";
}

void Feed::NotifyUpdate() {
  model_.trouble = Trouble();
  on_update_();
}

void Feed::Poll() {
  Nanos now = clock_.Boot();
  if (nodes_asked_ || processes_asked_) {
    NotifyUpdate();
  }
  if (!nodes_asked_) {
    nodes_asked_ = now;
    wire::Request request;
    request.mutable_nodes();
    link_.Ask(std::move(request),
              [this](const auto& response) { OnNodes(response); });
  }
  if (!processes_asked_) {
    processes_asked_ = now;
    wire::Request request;
    request.mutable_processes()->set_all(model_.all);
    link_.Ask(std::move(request),
              [this](const auto& response) { OnProcesses(response); });
  }
  if (!jobs_asked_) {
    jobs_asked_ = true;
    wire::Request request;
    request.mutable_jobs()->set_all(model_.all);
    link_.Ask(std::move(request),
              [this](const auto& response) { OnJobs(response); });
  }
}

void Feed::OnJobs(const Result<wire::Response>& response) {
  jobs_asked_ = false;
  if (response) {
    model_.direct = proto::SumDirectBatches(response->jobs().batches());
  }
  NotifyUpdate();
}

void Feed::Request(const wire::Request& request) {
  link_.Ask(request, [this, request](const Result<wire::Response>& response) {
    model_.message = response ? DescribeOutcome(request, *response)
                              : response.error().message;
    Poll();
    on_update_();
  });
}

void Feed::OnNodes(const Result<wire::Response>& response) {
  nodes_asked_.reset();
  failure_ = response ? std::nullopt : std::optional(response.error());
  if (response) {
    model_.nodes = response->nodes();
  }
  NotifyUpdate();
}

void Feed::OnProcesses(const Result<wire::Response>& response) {
  processes_asked_.reset();
  if (response) {
    model_.processes = response->processes();
    FixSelection(model_);
  } else {
    failure_ = response.error();
  }
  NotifyUpdate();
}

}  // namespace ssi::monitor
