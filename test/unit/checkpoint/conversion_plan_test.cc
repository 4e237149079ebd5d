#include "checkpoint/memory/conversion_plan.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <catch2/catch.hpp>

namespace ssi::checkpoint {
namespace {

Vma Area(const std::string& name, Vma::Kind kind, std::uint64_t inode) {
  Vma area;
  area.start = 0x10000;
  area.end = 0x12000;
  area.offset = 4096;
  area.inode = inode;
  area.device_minor = 1;
  area.kind = kind;
  area.prot = PROT_READ | PROT_WRITE;
  area.name = name;
  return area;
}

ProcessFacts Process(pid_t pid, const std::vector<Vma>& areas) {
  ProcessFacts facts;
  facts.pid = HostPid{pid};
  facts.areas = areas;
  return facts;
}

void OpenIn(ProcessFacts& process, int fd, std::uint64_t inode) {
  OpenFile file;
  file.fd = fd;
  file.mode = S_IFREG | 0600;
  file.file_system = ::makedev(0, 1);
  file.inode = inode;
  process.files.push_back(file);
}

TEST_CASE("mappings that criu can save are left alone") {
  auto plan = PlanConversions(
      {Process(3, {Area("/lib/libc.so", Vma::Kind::kFile, 7),
                   Area("", Vma::Kind::kAnonymous, 0),
                   Area("/home/u/data", Vma::Kind::kShared, 8),
                   Area("/dev/zero (deleted)", Vma::Kind::kShared, 9),
                   Area("/[aio] (deleted)", Vma::Kind::kShared, 10)})});
  CHECK(plan.shared.empty());
  CHECK(plan.own.empty());
  CHECK(plan.repairs.empty());
}

TEST_CASE("an unlinked semaphore becomes memory shared by all that map it") {
  auto semaphore = Area("/dev/shm/sem.x (deleted)", Vma::Kind::kShared, 7);
  auto other = Area("/dev/shm/sem.y (deleted)", Vma::Kind::kShared, 8);
  auto plan = PlanConversions(
      {Process(3, {semaphore, other}), Process(4, {semaphore})});
  REQUIRE(plan.shared.size() == 2);
  CHECK(plan.shared[0].size() == 2);
  CHECK(plan.shared[1].size() == 1);
  CHECK(plan.repairs.empty());
}

TEST_CASE("a file that has another name keeps it") {
  const auto made = Area("/dev/shm/sem.tmp (deleted)", Vma::Kind::kShared, 7);
  ProcessFacts maker = Process(3, {made});
  std::vector<ProcessFacts> job = {maker};
  SECTION("which others use") {
    job.push_back(Process(4, {Area("/dev/shm/sem.x", Vma::Kind::kShared, 7)}));
  }
  SECTION("which nobody uses yet") {
    job[0].other_links.emplace(made.start, "/dev/shm/sem.x");
  }
  auto plan = PlanConversions(job);
  CHECK(plan.shared.empty());
  REQUIRE(plan.renamed.size() == 1);
  CHECK(plan.renamed[0].one.pid == HostPid{3});
  CHECK(plan.renamed[0].name == "/dev/shm/sem.x");
}

TEST_CASE("a private mapping sees what the job writes to the file") {
  const auto own = Area("/memfd:x (deleted)", Vma::Kind::kFile, 7);
  const auto shared = Area("/memfd:x (deleted)", Vma::Kind::kShared, 7);
  ProcessFacts process = Process(3, {own});
  SECTION("which has it open") {
    OpenIn(process, 5, 7);
    auto plan = PlanConversions({process});
    CHECK(plan.own.empty());
    CHECK(plan.partly_own.size() == 1);
    REQUIRE(plan.repairs.size() == 1);
    CHECK(plan.repairs[0].is_private());
    CHECK(plan.repairs[0].fd() == 5);
  }
  SECTION("which only maps it") {
    auto plan = PlanConversions({process, Process(4, {shared})});
    CHECK(plan.partly_own.size() == 1);
    REQUIRE(plan.aside.size() == 1);
    REQUIRE(plan.repairs.size() == 2);
    CHECK(plan.repairs[0].closes());
    CHECK(plan.repairs[1].closes());
    CHECK(plan.repairs[1].fd_pid() == 4);
  }
}

TEST_CASE("private mappings of files without a name become memory") {
  auto plan = PlanConversions(
      {Process(3, {Area("/lib/libold.so (deleted)", Vma::Kind::kFile, 7),
                   Area("/memfd:code (deleted)", Vma::Kind::kFile, 8)})});
  CHECK(plan.own.size() == 2);
  CHECK(plan.shared.empty());
}

TEST_CASE("a file that is mapped and open is mapped again afterwards") {
  auto memfd = Area("/memfd:x (deleted)", Vma::Kind::kShared, 7);
  ProcessFacts opener = Process(4, {});
  OpenIn(opener, 5, 7);
  auto plan = PlanConversions({Process(3, {memfd}), opener});
  CHECK(plan.shared.empty());
  REQUIRE(plan.repairs.size() == 1);
  const Repair& repair = plan.repairs[0];
  CHECK(repair.pid() == 3);
  CHECK(repair.fd_pid() == 4);
  CHECK(repair.fd() == 5);
  CHECK(repair.address() == 0x10000);
  CHECK(repair.length() == 0x2000);
  CHECK(repair.offset() == 4096);
}

}  // namespace
}  // namespace ssi::checkpoint
