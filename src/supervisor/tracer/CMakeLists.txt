ssi_library(tracer
  SOURCES call_tracer.cc call_tracer_calls.cc call_tracer_loans.cc call_tracer_waits.cc
          call_tracer_placement.cc file_change.cc inject_filter.cc notified_calls.cc signal_shield.cc
          id_proxy.cc real_ids.cc trapped_calls.cc
  DEPS ssi::base ssi::process ssi::supervisor ssi::waits)
