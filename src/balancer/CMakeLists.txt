ssi_library(balancer
  SOURCES arrivals.cc costs.cc cpu_credit.cc data_affinity.cc departures.cc events.cc
          call_rates.cc history.cc load_board.cc member_table.cc
          membership.cc gossip_queue.cc owner_priority.cc policy.cc probing.cc
          program_stats.cc rater.cc decide_several.cc slot_ledger.cc
          slot_plan.cc successor.cc switches.cc task_nodes.cc
          placement_queue.cc placement_round.cc start_up.cc
  DEPS ssi::base)
