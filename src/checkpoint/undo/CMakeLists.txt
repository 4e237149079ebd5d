ssi_library(undo
  SOURCES log/change_note.cc record/rerun_hazards.cc
          log/checksums.cc log/extents.cc log/file_info.cc log/file_io.cc
          log/record_file.cc log/repeated_output.cc log/segments.cc
          record/appends.cc record/close_watcher.cc record/content_changes.cc
          record/job_paths.cc record/name_call.cc record/name_changes.cc
          record/open_files.cc record/pending_repeats.cc record/recorder.cc
          record/saved_contents.cc record/segment_writer.cc
          record/tracked_files.cc rollback/execute.cc rollback/history.cc
          rollback/ownership.cc rollback/plan.cc rollback/read_history.cc
          rollback/restore_file.cc rollback/rollback.cc rollback/saved_state.cc
          rollback/survey.cc log/displaced_files.cc record/connection_kind.cc
          record/outside_effects.cc rollback/known_outside.cc rollback/put_back.cc
  DEPS ssi::base ssi::tracer ssi::checkpoint ssi::fs_shared PkgConfig::libxxhash)
