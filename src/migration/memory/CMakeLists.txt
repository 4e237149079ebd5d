ssi_library(memory
  SOURCES dirty_page_tracker.cc memory_receiver.cc memory_store.cc
          page_hashes.cc page_reader.cc page_writer.cc pre_copy.cc
          pre_copy_rounds.cc pre_copy_staging.cc records.cc retained_pages.cc
          page_hash_table.cc soft_dirty.cc staging_area.cc
  DEPS ssi::base ssi::process ssi::proto PkgConfig::libxxhash)
