#include "node/up/host_session.h"

#include <algorithm>
#include <utility>

#include "base/shell_quote.h"

namespace ssi::up {

namespace {

using namespace std::chrono_literals;

// Time for ssh to exit on its own after the script's final line.
constexpr auto kSshExitTimeout = 2s;

}  // namespace

HostSession::HostSession(Loop& loop, const Host& host, const HostTask& task,
                         const SshOptions& use, Done done)
    : host_(host), task_(task), done_(std::move(done)), limit_(loop) {
  SshSession::Hooks hooks;
  hooks.on_line = [this](const std::string& line) {
    OnLine(line);
  };
  hooks.on_sent = [this] {
    Await(task_.patience);
  };
  hooks.on_end = [this](const std::string& errors) {
    OnEnd(errors);
  };
  auto ssh = SshSession::Start(
      loop, SshCommand(host_, ScriptCommand(task_.script), use), use.variables,
      std::move(hooks));
  if (!ssh) {
    limit_.Start(0s, [this, text = ssh.error().message] {
      End({std::nullopt, false, {text}});
    });
    return;
  }
  ssh_ = *std::move(ssh);
  if (!use.asks) {
    Await(task_.patience);
  }
}

void HostSession::Await(std::chrono::seconds limit) {
  limit_.Start(limit, [this] { OnSilence(); });
}

void HostSession::OnLine(const std::string& text) {
  auto line = ParseNodeLine(text);
  if (!line) {
    last_other_line_ = text;
    return;
  }
  Await(task_.patience);
  switch (line->word) {
    case NodeLine::Word::kHello:
      OnHello(*line);
      return;
    case NodeLine::Word::kPlace:
      ssictl_path_ = line->Rest(0);
      return;
    case NodeLine::Word::kSeen:
      if (task_.on_seen && hello_) {
        task_.on_seen(host_, *hello_, *line);
      }
      return;
    case NodeLine::Word::kBusy:
      busy_with_ = line->Rest(0);
      return;
    case NodeLine::Word::kUp:
    case NodeLine::Word::kEnded:
    case NodeLine::Word::kFailed:
      last_ = std::move(line);
      Await(kSshExitTimeout);
      return;
  }
}

void HostSession::OnHello(const NodeLine& line) {
  if (hello_ || !task_.first_line) {
    return;
  }
  hello_ = line;
  ssh_->Send(
      std::make_shared<const std::string>(task_.first_line(host_, line)));
  if (!line.rest.empty() && line.rest[0] == "missing") {
    auto parcel = task_.parcel();
    if (!parcel) {
      End({std::nullopt, true, {parcel.error().message}});
      return;
    }
    to_send_ = (*parcel)->size();
    ssh_->Send(*std::move(parcel));
  }
  ssh_->EndInput();
}

void HostSession::OnEnd(const std::string& errors) {
  if (last_) {
    End({last_, true, {}});
    return;
  }
  auto trouble = ExplainSsh(host_, errors.empty() && !last_other_line_.empty()
                                       ? last_other_line_
                                       : errors);
  if (hello_) {
    trouble.text = "the connection closed unexpectedly: " + trouble.text;
  }
  End({std::nullopt, hello_.has_value(), std::move(trouble)});
}

void HostSession::OnSilence() {
  if (last_) {
    End({last_, true, {}});
    return;
  }
  End({std::nullopt,
       hello_.has_value(),
       {fmt::format("it has not answered for {} s while {}; try `{}`",
                    task_.patience.count(), Step(), FormatSshCommand(host_))}});
}

std::string HostSession::Step() const {
  if (!hello_) {
    return "logging in";
  }
  if (!busy_with_.empty()) {
    return busy_with_;
  }
  std::size_t left = ssh_ ? ssh_->unsent() : 0;
  return left > 0 ? fmt::format("copying the programs ({} %)",
                                100 * (to_send_ - std::min(left, to_send_)) /
                                    std::max<std::size_t>(to_send_, 1))
                  : "starting";
}

void HostSession::End(Outcome outcome) {
  limit_.Stop();
  ssh_.reset();
  if (!ssictl_path_.empty()) {
    outcome.ssictl = ShellQuote(ssictl_path_);
  }
  if (auto done = std::exchange(done_, nullptr)) {
    done(std::move(outcome));
  }
}

}  // namespace ssi::up
