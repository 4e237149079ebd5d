ssi_library(compat COLD SOURCES mosix.cc mosrun.cc DEPS ssi::base)
target_include_directories(ssi_compat PUBLIC ${PROJECT_SOURCE_DIR}/bin)
