#include "process/procfs/stat_fields.h"

#include <unistd.h>

#include <algorithm>

#include "base/files.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

const char* proc_for_stat = nullptr;

}  // namespace

void StatFields::ReadFrom(const char* proc) {
  proc_for_stat = proc;
}

Result<StatFields> StatFields::Read(HostPid pid) {
  SSI_ASSIGN(
      std::string text,
      proc_for_stat == nullptr
          ? ReadProc(pid, "stat")
          : ReadFile(fmt::format("{}/{}/stat", proc_for_stat, Raw(pid))));
  return StatFields(std::move(text));
}

Result<StatFields> StatFields::ReadThread(HostPid thread) {
  SSI_ASSIGN(std::string text,
             ReadFile(fmt::format("/proc/{0}/task/{0}/stat", Raw(thread))));
  return StatFields(std::move(text));
}

StatFields::StatFields(std::string text) : text_(std::move(text)) {
  auto end = text_.rfind(')');
  name_end_ = end == std::string::npos ? text_.size() : end;
}

std::string_view StatFields::name() const {
  auto begin = text_.find('(');
  if (begin == std::string::npos || begin >= name_end_) {
    return {};
  }
  return std::string_view(text_).substr(begin + 1, name_end_ - begin - 1);
}

char StatFields::state() const {
  auto field = Field(3);
  return field.empty() ? '?' : field[0];
}

std::string_view StatFields::Field(std::size_t field) const {
  constexpr std::size_t kFirst = 3;
  std::string_view rest = text_;
  rest.remove_prefix(std::min(name_end_ + 2, rest.size()));
  for (std::size_t at = kFirst; at < field; ++at) {
    auto space = rest.find(' ');
    if (space == std::string_view::npos) {
      return {};
    }
    rest.remove_prefix(space + 1);
  }
  return rest.substr(0, rest.find_first_of(" \n"));
}

std::string StatFields::TextWith(std::size_t field,
                                 std::string_view value) const {
  const std::string_view old = Field(field);
  return old.empty() ? text_
                     : std::string(text_).replace(
                           static_cast<std::size_t>(old.data() - text_.data()),
                           old.size(), value);
}

std::optional<std::int64_t> StatFields::Number(std::size_t field) const {
  return ParseNumber<std::int64_t>(Field(field));
}

std::optional<std::uint64_t> StatFields::Unsigned(std::size_t field) const {
  return ParseNumber<std::uint64_t>(Field(field));
}

Nanos StatFields::Time(std::size_t field) const {
  return Nanos(Number(field).value_or(0) *
               (1'000'000'000 / ::sysconf(_SC_CLK_TCK)));
}

Nanos StatFields::user_time() const {
  return Time(14);
}

Nanos StatFields::system_time() const {
  return Time(15);
}

bool StatFields::HasFlag(std::uint64_t flag) const {
  return (Unsigned(9).value_or(0) & flag) != 0;
}

pid_t StatFields::parent() const {
  return static_cast<pid_t>(Number(4).value_or(0));
}

std::optional<Nanos> StatFields::started() const {
  constexpr std::size_t kStartTime = 22;
  return Number(kStartTime) ? std::optional(Time(kStartTime)) : std::nullopt;
}

pid_t ParentOf(HostPid pid) {
  auto stat = StatFields::Read(pid);
  return stat ? stat->parent() : 0;
}

}  // namespace ssi
