#include "checkpoint/streams/settled_streams.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iterator>

#include "base/files.h"
#include "base/unique_fd.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

namespace {

constexpr std::string_view kPipeKey = "pipe:[";

// Removes and returns the part of `text` up to the delimiter `end`.
std::string_view Take(std::string_view& text, char end) {
  auto at = text.find(end);
  auto word = text.substr(0, at);
  text.remove_prefix(at == text.npos ? text.size() : at + 1);
  return word;
}

}  // namespace

std::string KeyOfStream(const std::string& name) {
  struct stat info {};
  if (::stat(name.c_str(), &info) != 0) {
    return "";
  }
  if (S_ISFIFO(info.st_mode)) {
    std::error_code error;
    std::string link = std::filesystem::read_symlink(name, error);
    return link.starts_with(kPipeKey) ? link : "";
  }
  auto terminal = S_ISCHR(info.st_mode) ? Open(name, O_RDWR | O_NOCTTY)
                                        : Fail(ErrorCode::kInvalid, "none");
  return terminal && ::isatty(terminal->get()) == 1
             ? fmt::format("{}{:x}:{:x}]", kTerminalKey, info.st_rdev,
                           info.st_dev)
             : "";
}

std::string KeyOfFile(const std::string& name) {
  auto file = StatFile(name);
  return file && S_ISREG(file->mode)
             ? fmt::format("{}{:x}:{:x}]", kFileKey, file->mount, file->inode)
             : "";
}

std::vector<int> LeaveAtHome(const std::vector<std::string>& relayed,
                             SettledStreams& streams) {
  std::erase_if(streams.files, [&](const StreamFile& file) {
    const auto index = static_cast<std::size_t>(file.stream);
    return index >= streams.keys.size() ||
           !streams.keys.at(index).starts_with(kFileKey) || file.is_shared ||
           (file.flags & O_APPEND) != 0 ||
           std::ranges::contains(relayed, file.path);
  });
  std::vector<int> rest;
  std::ranges::transform(streams.files, std::back_inserter(rest),
                         &StreamFile::stream);
  return rest;
}

// Paths can contain any byte except NUL.
std::string ToText(const SettledStreams& streams) {
  std::string text = streams.input_ended ? "ended" : "open";
  text += streams.taken ? fmt::format(":{}:{} ", streams.taken->size,
                                      streams.taken->digest)
                        : " ";
  for (const auto& key : streams.keys) {
    text += key + " ";
  }
  for (const auto& file : streams.files) {
    text += fmt::format("{} {} {} {} {:d} {}", file.stream, file.at, file.size,
                        file.flags, file.is_shared, file.path) +
            '\0';
  }
  if (streams.output_segment != 0) {
    text += fmt::format("#{}", streams.output_segment) + '\0';
  }
  return streams.shared_pipe.empty() ? text : text + streams.shared_pipe + '\0';
}

Result<SettledStreams> ParseSettledStreams(std::string_view text) {
  SettledStreams streams;
  auto input = Take(text, ' ');
  streams.input_ended = Take(input, ':') == "ended";
  if (const auto size = ParseNumber<std::uint64_t>(Take(input, ':'))) {
    streams.taken = {*size, ParseNumber<std::uint64_t>(input).value_or(0)};
  }
  for (auto& key : streams.keys) {
    key = Take(text, ' ');
    if (!key.empty() && !key.starts_with(kPipeKey) &&
        !key.starts_with(kTerminalKey) && !key.starts_with(kFileKey)) {
      return Fail(ErrorCode::kProtocol, "malformed stream list from the relay");
    }
  }
  while (!text.empty()) {
    auto line = Take(text, '\0');
    if (line.starts_with('/')) {
      streams.shared_pipe = line;
      continue;
    }
    if (line.starts_with('#')) {
      streams.output_segment =
          ParseNumber<unsigned>(line.substr(1)).value_or(0);
      continue;
    }
    auto stream = ParseNumber<int>(Take(line, ' '));
    auto at = ParseNumber<std::uint64_t>(Take(line, ' '));
    auto size = ParseNumber<std::uint64_t>(Take(line, ' '));
    auto flags = ParseNumber<unsigned>(Take(line, ' '));
    const bool is_shared = Take(line, ' ') == "1";
    if (!stream || !at || !size || !flags || line.empty()) {
      return Fail(ErrorCode::kProtocol, "malformed stream list from the relay");
    }
    streams.files.push_back(
        {*stream, std::string(line), *at, *size, *flags, is_shared});
  }
  return streams;
}

}  // namespace ssi::checkpoint
