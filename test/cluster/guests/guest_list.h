// Parser for test/guests/guests.list, which describes how each guest program is
// run. Used by the guest and --explain tests.
#ifndef SSI_TEST_CLUSTER_GUESTS_GUEST_LIST_H_
#define SSI_TEST_CLUSTER_GUESTS_GUEST_LIST_H_

#include <set>
#include <string>
#include <vector>

namespace ssi::test {

struct GuestRun {
  std::string name;
  std::string group;
  std::set<std::string> how;         // the words of guests.list
  std::set<std::string> comes_home;  // names of calls; NUMBER: unknown ones
  std::vector<std::string> command;  // with @ where the seconds go

  [[nodiscard]] bool Is(const std::string& word) const {
    return how.contains(word);
  }
};

// Throws std::runtime_error on a malformed line.
std::vector<GuestRun> ReadGuestList();

// Return the guests of one group, or those with `word` in the HOW column.
std::vector<GuestRun> GuestsOf(const std::string& group);
std::vector<GuestRun> GuestsThatAre(const std::string& word);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_GUESTS_GUEST_LIST_H_
