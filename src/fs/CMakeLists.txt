# Generated protobuf code is a separate target, without our warning flags.
add_library(ssi_fs_messages STATIC)
add_library(ssi::fs_messages ALIAS ssi_fs_messages)
ssi_cold(ssi_fs_messages)
target_link_libraries(ssi_fs_messages PUBLIC protobuf::libprotobuf ssi_sanitize)
target_include_directories(ssi_fs_messages
                           SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/src)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/src/fs)
set_target_properties(ssi_fs_messages PROPERTIES UNITY_BUILD OFF)
protobuf_generate(TARGET ssi_fs_messages LANGUAGE cpp
  PROTOS ${CMAKE_CURRENT_SOURCE_DIR}/file_question.proto
  PROTOC_OUT_DIR ${PROJECT_BINARY_DIR}/src/fs)

ssi_library(fs
  SOURCES
    answer_question.cc
    beneath.cc
    confined_tree.cc
    file_hash.cc
    file_inquiry.cc
    file_watch.cc
    hash_cache.cc
    file_stat.cc
    marker_files.cc
    mounts.cc
    same_file.cc
    shared_directories.cc
    with_timeout.cc
    xattrs.cc
  DEPS ssi::base ssi::fs_messages OpenSSL::Crypto PkgConfig::libxxhash
       Threads::Threads)
