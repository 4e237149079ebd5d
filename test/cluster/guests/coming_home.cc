#include "cluster/guests/coming_home.h"

#include <algorithm>

#include "supervisor/call_table.h"

namespace ssi::test {

bool MayComeHome(const std::string& name) {
  const auto* row = supervisor::FindCall(name);
  // Whether shmdt does depends on the memory, and not on its row.
  return name == "NUMBER" || name == "shmdt" ||
         (row != nullptr && (row->call_class == supervisor::CallClass::kLife ||
                             row->comes_home != supervisor::ComesHome::kNot ||
                             std::any_of(row->rules.begin(), row->rules.end(),
                                         [](const auto& rule) {
                                           return rule.comes_home !=
                                                  supervisor::ComesHome::kNot;
                                         })));
}

}  // namespace ssi::test
