#include "process/tracing/shared_tracer.h"

#include <atomic>
#include <utility>

#include "base/check.h"
#include "process/procfs/stat_fields.h"

namespace ssi {

namespace {

thread_local SharedTracer* current_shared_tracer = nullptr;
std::atomic<bool> shared_tracer_exists = false;

}  // namespace

SharedTracer::SharedTracer() {
  SSI_CHECK(!shared_tracer_exists.exchange(true), "one shared tracer");
  current_shared_tracer = this;
}

SharedTracer::~SharedTracer() {
  current_shared_tracer = nullptr;
  shared_tracer_exists = false;
}

SharedTracer* SharedTracer::Current() {
  return current_shared_tracer;
}

bool SharedTracer::Exists() {
  return shared_tracer_exists;
}

SharedTracer::DirectAccess::DirectAccess()
    : saved_(std::exchange(current_shared_tracer, nullptr)) {}

SharedTracer::DirectAccess::~DirectAccess() {
  current_shared_tracer = saved_;
}

void PollSharedTracer() {
  if (SharedTracer* shared = SharedTracer::Current()) {
    shared->Poll();
  }
}

bool IsHeldBySharedTracer(HostPid thread) {
  const SharedTracer* shared = SharedTracer::Current();
  return shared != nullptr && shared->Holds(thread);
}

bool IsGroupStopped(HostPid thread) {
  if (IsHeldBySharedTracer(thread)) {
    return SharedTracer::Current()->StopSignalOf(thread) != 0;
  }
  const auto stat = StatFields::ReadThread(thread);
  return stat && stat->state() == 'T';
}

}  // namespace ssi
