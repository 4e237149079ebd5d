ssi_library(undo COLD
  SOURCES log/extents.cc log/file_io.cc log/record_file.cc log/repeated_output.cc
  DEPS ssi::base ssi::checkpoint ssi::fs PkgConfig::libxxhash)
