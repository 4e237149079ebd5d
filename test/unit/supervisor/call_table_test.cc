// The table's rows: complete, named as the kernel names them, and exactly the
// ones that come home which are meant to.
#include "supervisor/call_table.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>
#include <seccomp.h>

#include "supervisor/table_docs.h"

namespace ssi::supervisor {
namespace {

// Later than libseccomp 2.5.4.
const std::map<int, std::string> kNewerNames = {
    {335, "uretprobe"},         {336, "uprobe"},
    {451, "cachestat"},         {452, "fchmodat2"},
    {453, "map_shadow_stack"},  {454, "futex_wake"},
    {455, "futex_wait"},        {456, "futex_requeue"},
    {457, "statmount"},         {458, "listmount"},
    {459, "lsm_get_self_attr"}, {460, "lsm_set_self_attr"},
    {461, "lsm_list_modules"},  {462, "mseal"},
    {463, "setxattrat"},        {464, "getxattrat"},
    {465, "listxattrat"},       {466, "removexattrat"},
    {467, "open_tree_attr"},    {468, "file_getattr"},
    {469, "file_setattr"},      {470, "listns"},
    {471, "rseq_slice_yield"},
};

TEST_CASE("every syscall number up to Linux 7.0 has a row, and no other",
          "[table]") {
  CHECK(AllCalls().size() == 385);
  for (int nr = -10; nr < 600; ++nr) {
    bool known = (nr >= 0 && nr <= 336) || (nr >= 424 && nr <= 471);
    INFO(nr);
    CHECK((FindCall(nr) != nullptr) == known);
    if (known) {
      CHECK(FindCall(nr)->nr == nr);
      CHECK(FindCall(FindCall(nr)->name) == FindCall(nr));
    }
  }
  CHECK(FindCall(0x40000000) == nullptr);
  CHECK(FindCall("no such call") == nullptr);
}

TEST_CASE("names are those of the kernel", "[table]") {
  for (const CallRow& row : AllCalls()) {
    char* known = seccomp_syscall_resolve_num_arch(SCMP_ARCH_X86_64, row.nr);
    INFO(row.nr << " " << row.name);
    if (auto newer = kNewerNames.find(row.nr); newer != kNewerNames.end()) {
      CHECK(row.name == newer->second);
    } else {
      REQUIRE(known != nullptr);
      CHECK(row.name == known);
    }
    std::free(known);
  }
}

std::vector<int> NumbersThatComeHome(ComesHome when) {
  std::vector<int> numbers;
  for (const CallRow& row : AllCalls()) {
    if (row.call_class == CallClass::kComeHome && row.comes_home == when) {
      numbers.push_back(row.nr);
    }
  }
  return numbers;
}

TEST_CASE("these calls come home for now, and no others", "[table]") {
  // mmap (9): what its rules do not name.
  CHECK(NumbersThatComeHome(ComesHome::kForNow) ==
        std::vector<int>{9, 30, 453});
}

TEST_CASE("these calls always come home, and no others", "[table]") {
  // ioctl (16) and prctl (157): what their rules do not name.
  CHECK(NumbersThatComeHome(ComesHome::kPermanent) ==
        std::vector<int>{16,  101, 155, 157, 165, 166, 167, 168, 169, 172,
                         173, 175, 176, 206, 246, 272, 298, 308, 313, 317,
                         320, 321, 323, 425, 426, 427, 428, 429, 430, 431,
                         432, 433, 442, 444, 445, 446, 467});
}

TEST_CASE("these arguments make other calls come home", "[table]") {
  using Line = std::tuple<std::string, ComesHome, std::uint32_t>;
  std::vector<Line> lines;
  for (const CallRow& row : AllCalls()) {
    for (const ArgRule& rule : row.rules) {
      if (rule.call_class == CallClass::kComeHome) {
        lines.emplace_back(row.name, rule.comes_home, rule.value);
      }
    }
  }
  constexpr auto kForNow = ComesHome::kForNow;
  constexpr auto kPermanent = ComesHome::kPermanent;
  CHECK(lines == std::vector<Line>{
                     {"mmap", kForNow, 0x40000},
                     {"madvise", kPermanent, 100},
                     {"madvise", kPermanent, 101},
                     {"sendto", kPermanent, 0x4000000},
                     {"sendmsg", kPermanent, 0x4000000},
                     {"sched_setscheduler", kPermanent, 1},
                     {"sched_setscheduler", kPermanent, 2},
                     {"sched_setscheduler", kPermanent, 6},
                     {"prctl", kPermanent, 22},
                     {"prctl", kPermanent, 35},
                     {"prctl", kPermanent, 59},
                     {"prctl", kForNow, 79},
                     {"arch_prctl", kForNow, 0x1012},
                     {"arch_prctl", kForNow, 0x4002},
                     {"arch_prctl", kForNow, 0x4004},
                     {"arch_prctl", kForNow, 0x5001},
                     {"arch_prctl", kForNow, 0x5002},
                     {"arch_prctl", kForNow, 0x5003},
                     {"arch_prctl", kForNow, 0x5004},
                     {"fanotify_init", kPermanent, 4},
                     {"fanotify_init", kPermanent, 8},
                     {"sendmmsg", kPermanent, 0x4000000},
                 });
}

TEST_CASE("every call that comes home has a reason and a duration", "[table]") {
  for (const CallRow& row : AllCalls()) {
    INFO(row.name);
    bool comes_home = row.call_class == CallClass::kComeHome;
    CHECK((row.comes_home != ComesHome::kNot) == comes_home);
    CHECK((!comes_home || !row.note.empty()));
    for (const ArgRule& rule : row.rules) {
      bool rule_does = rule.call_class == CallClass::kComeHome;
      CHECK((rule.comes_home != ComesHome::kNot) == rule_does);
      CHECK((!rule_does || !rule.note.empty()));
    }
  }
}

TEST_CASE("rows of local calls describe no arguments", "[table]") {
  for (const CallRow& row : AllCalls()) {
    INFO(row.name);
    bool forwarded_by_rule =
        std::ranges::any_of(row.rules, [](const ArgRule& rule) {
          return rule.call_class == CallClass::kHome;
        });
    if (row.call_class == CallClass::kLocal ||
        row.call_class == CallClass::kLife) {
      CHECK_FALSE(forwarded_by_rule);
      CHECK(row.args[0].kind == ArgKind::kNone);
    }
  }
}

TEST_CASE("every reference of an argument is to a length", "[table]") {
  for (const CallRow& row : AllCalls()) {
    for (const Arg& arg : row.args) {
      bool counts = arg.kind == ArgKind::kArray || arg.kind == ArgKind::kData ||
                    arg.kind == ArgKind::kVector || arg.kind == ArgKind::kBits;
      INFO(row.name);
      if (counts) {
        CHECK(row.args.at(arg.ref).kind == ArgKind::kLength);
        CHECK(arg.size > 0);
        CHECK((arg.limit > 0 || arg.overlong == Overlong::kPieces));
      }
      // MarshalOut and the undo hints rely on it.
      CHECK((arg.overlong != Overlong::kPieces || &arg == &row.args[1]));
    }
  }
}

std::size_t RowsOf(const std::string& text, const std::string& start) {
  std::size_t count = 0;
  for (std::size_t at = text.find(start); at != std::string::npos;
       at = text.find(start, at + 1)) {
    ++count;
  }
  return count;
}

TEST_CASE("the documentation has one row per call", "[table]") {
  std::string text = RenderTable();
  CHECK(text == RenderTable());
  for (const CallRow& row : AllCalls()) {
    std::string start =
        "\n| " + std::to_string(row.nr) + " | " + std::string(row.name) + " | ";
    INFO(start);
    CHECK(RowsOf(text, start) == 1);
  }
  CHECK(text.find("| 323 | userfaultfd | come home (permanent) |  | ") !=
        std::string::npos);
  CHECK(RowsOf(text, " | TCGETS | home |") == 1);
  CHECK(RowsOf(text, " | PR_SET_NAME | both |") == 1);
}

}  // namespace
}  // namespace ssi::supervisor
