#include "tasks/commands/sbcast.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "checkpoint/files/copy_file.h"

namespace ssi::tasks {

Result<int> RunSbcast(const OwnJob& job, const Words& arguments) {
  constexpr std::string_view kTable =
      "C,compress? exclude= F,fanout= f,force h,help j,jobid= p,preserve "
      "s,size= t,timeout= treewidth= usage v,verbose V,version";
  SSI_ASSIGN(const slurm::Options options, ParseArguments(kTable, arguments));
  if (options.operands.size() != 2 ||
      (options.Has("jobid") && !job.IsNamedBy(options.Value("jobid")))) {
    return ExecuteRealCommand(job, "sbcast", arguments);
  }
  const std::string& source = options.operands[0];
  std::string target = options.operands[1];
  if (target.ends_with('/')) {
    target += std::filesystem::path(source).filename();
  }
  if (std::error_code missing;
      (!options.Has("force") && job.Get("SBCAST_FORCE").empty()) ||
      !std::filesystem::exists(target, missing)) {
    SSI_TRY(checkpoint::CopyFile(source, target));
  } else if (::access(source.c_str(), R_OK) != 0) {
    return FailErrno(errno, "open {}", source);
  } else if (!std::filesystem::equivalent(source, target, missing)) {
    SSI_TRY(checkpoint::CopyOver(source, target));
  }
  if (!options.Has("preserve") && job.Get("SBCAST_PRESERVE").empty()) {
    ::utimensat(AT_FDCWD, target.c_str(), nullptr, 0);
  }
  return 0;
}

}  // namespace ssi::tasks
