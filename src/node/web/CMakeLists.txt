# The static files of the web UI, embedded below.
file(GLOB page_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/page/*)

# Boost.Beast compiles slowly, so ALONE confines it to one file.
ssi_library(web COLD
  SOURCES access.cc actions.cc assets.cc connections.cc metrics.cc
          metrics_writer.cc origin.cc page_blob.S past.cc picture.cc server.cc
          task_routes.cc
  ALONE connections.cc
  DEPS ssi::base ssi::proto ssi::workers)
set_source_files_properties(page_blob.S PROPERTIES
  COMPILE_OPTIONS "-Wa,-I${CMAKE_CURRENT_SOURCE_DIR}/page"
  OBJECT_DEPENDS "${page_files}")
