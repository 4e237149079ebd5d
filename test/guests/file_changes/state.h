// The random choices and the observations of the file_changes guest. Every
// observation feeds the generator, so a wrong file changes all later steps.
#ifndef SSI_TEST_GUESTS_FILE_CHANGES_STATE_H_
#define SSI_TEST_GUESTS_FILE_CHANGES_STATE_H_

#include <fcntl.h>

#include <array>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace file_changes {

// The guest sets only times before this one; later ones come from the clock.
constexpr unsigned kOldTimes = 1'000'000'000;

struct Path {
  int directory = AT_FDCWD;
  std::string name;
  [[nodiscard]] const char* c_str() const { return name.c_str(); }
};

struct State {
  unsigned Below(std::size_t bound);
  template <typename T>
  T OneOf(std::initializer_list<T> values) {
    return values.begin()[Below(values.size())];
  }
  std::string Bytes();

  // Observes a call's result or error. Returns whether it succeeded.
  bool Observe(std::string_view call, long result);
  void ObserveContents(int fd);

  // A directory that the neighbour uses too, with a final slash.
  std::string CommonDirectory();
  // Kind 'f' usually names a file, and 'd' a directory.
  std::string Name(char kind);
  Path RandomPath(char kind);
  // Like RandomPath(), but often relative to an open directory.
  Path RandomPathAt(char kind);
  // Closes the files that NFS would rename to .nfsXXXX. It removes those in the
  // background, so that not even native runs would agree.
  void BeforeRemoval(const Path& path);

  std::uint64_t random = 0;
  std::string owner;  // begins each name that this program changes
  bool on_nfs = false;
  std::string trace;  // of the current step
  std::array<int, 4> files = {-1, -1, -1, -1};
  std::array<int, 2> directories = {AT_FDCWD, AT_FDCWD};
  char* mapping = nullptr;
  int log = -1;
};

struct Operation {
  std::string_view name;
  unsigned weight;
  void (*run)(State&);
};

std::vector<Operation> NameOperations();
std::vector<Operation> ContentOperations();

}  // namespace file_changes

#endif  // SSI_TEST_GUESTS_FILE_CHANGES_STATE_H_
