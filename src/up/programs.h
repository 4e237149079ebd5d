#ifndef SSI_UP_PROGRAMS_H_
#define SSI_UP_PROGRAMS_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace ssi::up {

// The programs of ssi as a machine without them gets them.
class Programs {
 public:
  // Those in `directory`, without what only debuggers read.
  static Result<Programs> In(const std::string& directory);
  static Result<Programs> Here();  // beside the running one

  // Of the folder that they are put into there: a hash of what they are.
  [[nodiscard]] const std::string& name() const { return name_; }
  // All in one file, which `cat` can receive: ssictl, which runs there as it is
  // and takes the others out of its own end (UnpackPrograms).
  // Made when it is first asked for.
  Result<std::shared_ptr<const std::string>> Parcel();

 private:
  struct Program {
    std::string name;
    std::string bytes;
  };
  std::string name_;
  std::vector<Program> all_;  // ssictl first
  std::shared_ptr<const std::string> parcel_;
};

// Of a parcel that was received as the file ssictl in the folder `from`: puts
// all programs there, and renames the folder to `to`. Where somebody else has
// been faster, his are as good.
Status UnpackPrograms(const std::string& from, const std::string& to);

// Where `directory` is one that UnpackPrograms has made: lets the link `bin`
// beside it lead there, a name that people can keep in PATH, and returns that.
// Nothing for programs that are installed.
std::optional<std::string> NameForPeople(const std::string& directory);

}  // namespace ssi::up

#endif  // SSI_UP_PROGRAMS_H_
