ssi_messages(fs_messages file_question.proto)

ssi_library(fs_shared
  SOURCES
    answer_question.cc
    beneath.cc
    confined_tree.cc
    file_hash.cc
    file_inquiry.cc
    file_origin.cc
    file_watch.cc
    hash_cache.cc
    file_stat.cc
    marker_files.cc
    mount_directories.cc
    parked_file.cc
    same_file.cc
    shared_directories.cc
    with_timeout.cc
    xattrs.cc
  DEPS ssi::base ssi::process ssi::fs_messages OpenSSL::Crypto PkgConfig::libxxhash
       Threads::Threads)
