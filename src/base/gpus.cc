#include "base/gpus.h"

#include <unistd.h>

#include <cstdlib>
#include <sstream>

namespace ssi {

std::vector<std::string> ParseGpuList(const std::string& list) {
  std::vector<std::string> entries;
  std::istringstream text(list);
  // Both of these stand for "none".
  for (std::string entry; std::getline(text, entry, ',') &&
                          entry != "NoDevFiles" && entry != "-1";) {
    entries.push_back(entry);
  }
  return entries;
}

unsigned CountGpus() {
  for (const char* name : kGpuVariables) {
    if (const char* list = std::getenv(name)) {
      return static_cast<unsigned>(ParseGpuList(list).size());
    }
  }
  if (std::getenv("SLURM_JOB_ID") != nullptr ||
      std::getenv("PBS_JOBID") != nullptr) {
    return 0;  // the devices may belong to other jobs
  }
  unsigned count = 0;
  while (::access(("/dev/nvidia" + std::to_string(count)).c_str(), W_OK) == 0) {
    ++count;
  }
  return count;
}

bool HasAmdGpus() {
  return ::access("/dev/kfd", F_OK) == 0 &&
         ::access("/dev/nvidiactl", F_OK) != 0;
}

}  // namespace ssi
