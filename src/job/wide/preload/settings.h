// What the preloaded library knows of its job, and its access to the
// environment. The library may use only old functions of libc, and none of
// libstdc++.
#ifndef SSI_JOB_WIDE_PRELOAD_SETTINGS_H_
#define SSI_JOB_WIDE_PRELOAD_SETTINGS_H_

#include <initializer_list>
#include <string_view>

namespace ssi::wide {

// Only the outermost pool is as wide as the cluster.
enum class Role {
  kTop,
  // A pool's copy of the top program. It may divide its data by the number of
  // CPUs, so it must see the same number; only its own pools are narrow.
  kWorker,
  kRecipe,  // below a parallel make
  kTask,    // below any other pool
};

struct Settings {
  unsigned width = 0;  // 0: the library does nothing
  unsigned cpus = 0;
  Role role = Role::kTop;
  std::string_view program;  // without its directory

  // The number of CPUs for code that starts processes.
  [[nodiscard]] unsigned Tasks() const {
    return role == Role::kTop || role == Role::kWorker ? width : cpus;
  }
};
inline constinit Settings settings;

// Returns "" if the variable is not set.
const char* ValueOf(std::string_view name);
unsigned NumberOf(std::string_view name);
// Gives a variable that exists the concatenation of `parts` as its value.
// Unlike setenv, which bash overrides, this also reaches the third argument of
// main.
void Replace(std::string_view name,
             std::initializer_list<std::string_view> parts);
// Replaces `item` in a variable that is a list with spaces or colons.
void ReplaceItem(std::string_view name, std::string_view item,
                 std::string_view replacement);

std::string_view BaseName(std::string_view path);
bool IsAnyOf(std::string_view text,
             std::initializer_list<std::string_view> all);
bool StartsWithAnyOf(std::string_view text,
                     std::initializer_list<std::string_view> all);

}  // namespace ssi::wide

#endif  // SSI_JOB_WIDE_PRELOAD_SETTINGS_H_
