// Guesses the paths that a task uses from its command line, and refreshes what
// an NFS client has cached about them. Without that, a node that has looked for
// a file misses it for up to a minute after another has created it (nfs(5)).
#ifndef SSI_TASKS_NAMED_PATHS_H_
#define SSI_TASKS_NAMED_PATHS_H_

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace ssi::tasks {

// Returns the words that may be paths, also within quoted commands and after
// "=". A leading ~ or $HOME becomes `home`. Pure.
std::vector<std::string> PathWords(std::string_view line,
                                   const std::string& home);

// Whether it is in /tmp, /var/tmp or /dev/shm. Pure.
bool IsTemporaryPath(const std::string& path);

class PathRefresh {
 public:
  // Does nothing unless one of the two is on a file server.
  PathRefresh(std::string working_directory, std::string home);

  // Keeps a bounded number of paths.
  void AddLine(std::string_view line);
  // Refreshes them, their parents and the working directory.
  void Run();

 private:
  std::string working_directory_;
  std::string home_;
  bool is_needed_;
  std::set<std::string> directories_;
  std::set<std::string> entries_;
};

// Fetches the attributes, which also invalidates a changed directory's names.
void RefreshPath(const std::string& path);

}  // namespace ssi::tasks

#endif  // SSI_TASKS_NAMED_PATHS_H_
