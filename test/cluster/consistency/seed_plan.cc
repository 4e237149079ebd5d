#include "cluster/consistency/seed_plan.h"

#include <array>
#include <numeric>

namespace ssi::test {
namespace {

// A theme aims at one mechanism, which finds its faults much sooner.
constexpr std::array kThemes = {
    // Write-behind against a lock in memory, against mappings, and alone.
    "yield,append,keepwriters",
    "write,mapro,mapprivate,pwrite,load,keepwriters,outside,ftruncate",
    "write,append,read,fstat,exec,child,thread,signal,keepwriters,outside",
    // Memory that follows its users.
    "shm,sysv,send,receive,store,load,outside",
    "inflight,receive,store,load,outside",
    // Copies of mapped files, and of deleted ones.
    "maprw,mapro,mapprivate,store,load,munmap,outside",
    "mapprivate,pwrite,load,unlink,link,filedata,spin,keepwriters,outside",
    // Names, files that lose theirs, and positions.
    "newtop,newdir,replace,unlink,reopen,stat,readdir,symlink,follow,newfile",
    "pwrite,open,rotate,filedata,keepwriters,outside",
    "read,write,send,receive,dup,open,inherit,keepwriters,outside",
};

// A handover seed combines one workload with one kind of channel. No pipe is
// used in between, since its call at home would flush and revalidate.
constexpr std::array kWorkloads = {
    // Write-behind.
    "toponly,write,pwrite,append,keepwriters,outside",
    // Several readers of a cached file, which mostly the outsider changes.
    "toponly,large,fewwrites,read,pwrite,open,ftruncate,outside",
    // Files that move between home and the shared directory while in use.
    "large,fewwrites,read,pwrite,open,close,fstat,rename,link,keepwriters,"
    "outside",
    // Cached files that only the job changes.
    "toponly,large,fewwrites,read,pwrite,append,open,replace,thread,child",
    // Write-behind between the job's processes, also seen by the file's size.
    "toponly,pwrite,append,read,stat,thread,keepwriters",
};
constexpr std::array kHandovers = {"filedata", "newfile",  "namedsem",
                                   "filesize", "filemap",  "renamed",
                                   "shmword",  "fileview", "sem,futex,yield"};
static_assert(std::gcd(kWorkloads.size(), kHandovers.size()) == 1,
              "consecutive numbers must reach every combination");

std::string GeneralFeatures(std::uint64_t number) {
  return number % 2 == 0 ? "random" : kThemes.at(number / 2 % kThemes.size());
}

std::string HandoverFeatures(std::uint64_t number) {
  return std::string(kWorkloads.at(number % kWorkloads.size())) +
         ",race,-pipe," + kHandovers.at(number % kHandovers.size());
}

}  // namespace

bool SeedPlan::Has(const std::string& feature) const {
  return ("," + features + ",").contains("," + feature + ",");
}

std::vector<std::string> SeedPlan::Command() const {
  return {std::string(SSI_GUEST_DIR) + "/consistency", std::to_string(seed),
          features};
}

SeedPlan PlanSeed(std::uint64_t seed, const JobSetting& setting) {
  SeedPlan plan{seed, GeneralFeatures(seed)};
  if (setting.files != FileLayout::kShared) {
    const bool hands_over = seed % 2 == 1;
    plan.features =
        hands_over ? HandoverFeatures(seed / 2) : GeneralFeatures(seed / 2);
    plan.slow_link = hands_over ? seed / 2 % 8 != 7 : seed / 2 % 17 == 16;
    // Each call at home on a file of the mount crosses the link several times.
    plan.slow_link &= setting.files != FileLayout::kInMount || seed % 16 == 1;
    plan.features += hands_over || plan.slow_link ? ",short" : "";
  }
  // A mapping in the mount does not follow the node's changes, and an absolute
  // link resolves within its node (docs/migration/files.md).
  if (setting.files == FileLayout::kInMount) {
    plan.features +=
        ",-maprw,-mapro,-mapprivate,-follow,-filemap,-fileview,filedata";
  }
  if (setting.static_tree) {
    plan.features += ",static";
  }
  if (setting.checkpoints) {
    plan.features += seed % 7 == 1 ? ",saved,savedagain" : ",saved";
  }
  if (!setting.features.empty()) {
    plan.features += "," + setting.features;
  }
  return plan;
}

}  // namespace ssi::test
