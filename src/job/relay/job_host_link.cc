#include "job/relay/job_host_link.h"

#include <utility>

#include "migration/limits.h"

namespace ssi {

JobHostLink::JobHostLink(Loop& loop, const Clock& clock,
                         const wire::SessionOpened& where, Nanos grace,
                         Hooks hooks)
    : hooks_(std::move(hooks)),
      reconnector_(loop, clock, grace, ReconnectorHooks()),
      channel_(loop, ChannelCallbacks(), migration::IdleTimeoutFor(grace)) {
  reconnector_.Begin(where);
}

Reconnector::Hooks JobHostLink::ReconnectorHooks() {
  Reconnector::Hooks hooks;
  hooks.take = [this](UniqueFd socket, const proto::TlsContext& context) {
    channel_.Take(std::move(socket), context, proto::TlsRole::kClient);
  };
  hooks.connected = [this] {
    return channel_.connected();
  };
  hooks.opened = [this] {
    open_ = true;
    auto opened = hooks_.opened;
    opened({});
  };
  hooks.lost = hooks_.lost;
  hooks.back = hooks_.back;
  hooks.over = [this](const Error& error) {
    channel_.Close();
    auto told = hooks_;
    open_ ? told.closed(error) : told.opened(std::unexpected(error));
  };
  return hooks;
}

proto::ResumableChannel::Callbacks JobHostLink::ChannelCallbacks() {
  auto callbacks = reconnector_.Callbacks();
  callbacks.on_frame = hooks_.on_frame;
  return callbacks;
}

}  // namespace ssi
