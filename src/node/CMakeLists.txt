ssi_library(node COLD
  SOURCES balancing.cc batch_list.cc busy_cpus.cc check.cc check_child.cc check_report.cc
          check_table.cc cluster_requests.cc control_client.cc control_server.cc control_sockets.cc
          daemon.cc daemon_requests.cc daemon_sessions.cc decisions.cc discovery.cc
          ending_soon.cc event_log.cc
          gossip_routes.cc gossip_wire.cc group_limits.cc guest_hosts.cc
          hindrances.cc home_counters.cc home_share.cc hosting.cc hours.cc
          job_hints.cc job_hosts.cc job_requests.cc job_trees.cc links.cc load_meter.cc
          local_cluster.cc local_view.cc move_lines.cc move_log.cc options.cc peers.cc peers_gossip.cc
          printing.cc probe_family.cc probe_filter.cc probe_helper.cc
          probe_machine.cc probe_memory.cc probe_sandbox.cc probe_tls.cc
          probe_trace.cc process_meter.cc program.cc reach.cc replica_sender.cc
          replica_store.cc replicas.cc run_daemon.cc self.cc
          session_hosts.cc sessions.cc speed.cc steering.cc way_meter.cc beginnings.cc
          probe_criu.cc adopted_past.cc adopters.cc adoptions.cc employer.cc strangers.cc
  ALONE links.cc self.cc
  DEPS ssi::balancer ssi::base ssi::checkpoint ssi::fs ssi::migration ssi::process ssi::proto
       ssi::supervisor ssi::remote ssi::job ssi::web)
