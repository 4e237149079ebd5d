#include "job/save/file_options.h"

namespace ssi {

void MergeFileOptions(JobOptions& options) {
  checkpoint::Settings& saved = options.saving;
  auto& shared = options.shared;
  auto& static_ones = options.static_directories;
  if (options.share_files && shared.empty() && static_ones.empty()) {
    options.share_files = !saved.no_dfsa();
    shared.assign(saved.dfsa().begin(), saved.dfsa().end());
    static_ones.assign(saved.dfsa_static().begin(), saved.dfsa_static().end());
  } else {
    saved.set_no_dfsa(!options.share_files);
    saved.mutable_dfsa()->Assign(shared.begin(), shared.end());
    saved.mutable_dfsa_static()->Assign(static_ones.begin(), static_ones.end());
  }
  options.read_cache &= !saved.no_readahead();
  options.write_behind &= !saved.no_write_behind();
  options.in_place &= !saved.no_in_place();
  saved.set_no_readahead(!options.read_cache);
  saved.set_no_write_behind(!options.write_behind);
  saved.set_no_in_place(!options.in_place);
}

}  // namespace ssi
