ssi_library(files_away
  SOURCES file_table.cc away/away_files.cc away/borrowed_files.cc
          away/file_calls.cc away/file_server.cc away/local_files.cc
          away/name_actions.cc away/name_calls.cc away/open_here.cc
          away/page_source.cc away/read_window.cc away/served_file.cc
          away/shared_names.cc
  ALONE away/name_actions.cc away/name_calls.cc
  DEPS ssi::base ssi::process ssi::proto ssi::fs ssi::supervisor ssi::migration
       PkgConfig::fuse3)

ssi_library(files_home
  SOURCES home/file_watch.cc home/home_files.cc home/job_folders.cc
          home/late_writes.cc home/lent_files.cc home/map_replies.cc
          home/open_files.cc home/page_giver.cc home/posted_writer.cc
          home/process_names.cc home/takes_bytes.cc
  DEPS ssi::base ssi::process ssi::proto ssi::fs ssi::supervisor ssi::migration
       ssi::stand_in)
