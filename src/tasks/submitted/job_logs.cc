#include "tasks/submitted/job_logs.h"

#include <fcntl.h>
#include <glob.h>
#include <unistd.h>

#include <array>
#include <thread>

#include "base/unique_fd.h"
#include "tasks/submitted/client.h"
#include "tasks/submitted/job_line.h"

namespace ssi::queue {

namespace {

constexpr char kAnyHost = '\1';

// Returns "" if the log does not exist.
std::string FindLog(const std::string& path) {
  std::string pattern;
  for (const char c : path) {
    pattern += std::string_view("*?[\\").contains(c) ? "\\" : "";
    pattern += c == kAnyHost ? '*' : c;
  }
  glob_t matches{};
  std::string found = ::glob(pattern.c_str(), 0, nullptr, &matches) == 0
                          ? *matches.gl_pathv
                          : "";
  ::globfree(&matches);
  return found;
}

// Opens the file each time, so that NFS shows what is new.
Status PrintFrom(const std::string& path, off_t& offset, int out) {
  SSI_ASSIGN(const UniqueFd file, Open(path, O_RDONLY | O_NONBLOCK));
  std::array<char, 65536> buffer{};
  for (;;) {
    const ssize_t count =
        ::pread(file.get(), buffer.data(), buffer.size(), offset);
    if (count <= 0) {
      return count == 0 ? Status() : FailErrno(errno, "read {}", path);
    }
    SSI_TRY(WriteAll(out, buffer.data(), static_cast<std::size_t>(count)));
    offset += count;
  }
}

}  // namespace

Status PrintJobLogs(const std::string& id, bool follows) {
  SSI_ASSIGN(const FoundJob found, FindJob(id));
  const JobArray array = found.record.Array();
  if (!found.name.index && array.indexes.size() > 1) {
    return Fail(ErrorCode::kInvalid,
                "{0} is an array; name an element, such as {0}_{1}", id,
                array.indexes.front());
  }
  const std::uint32_t index = found.name.index.value_or(array.indexes.front());
  const auto logs_now = [&] {
    const auto begun =
        found.record.ReadElement(index).value_or(ElementRecord());
    const Job& job = found.record.job();
    // Slurm gives an element its id when it starts.
    return begun.logs().empty() && !IsOwnId(job.id()) && !job.array().empty()
               ? Words()
               : Element{job,
                         array,
                         array.PositionOf(index).value_or(0),
                         0,
                         {begun.logs().begin(), begun.logs().end()}}
                     .Logs({kAnyHost});
  };
  std::array<off_t, 2> offsets{};
  for (bool exists = false;;
       std::this_thread::sleep_for(std::chrono::seconds(1))) {
    JobSurvey survey;
    const bool is_last = !follows || IsSettled(DescribeJob(found, survey));
    const Words logs = logs_now();
    for (std::size_t i = 0; i < logs.size(); ++i) {
      if (const std::string path = FindLog(logs[i]); !path.empty()) {
        exists = true;
        SSI_TRY(PrintFrom(path, offsets.at(i),
                          STDOUT_FILENO + static_cast<int>(i)));
      }
    }
    if (is_last) {
      return exists ? Status()
                    : Fail(ErrorCode::kInvalid,
                           "job {0} has no log (see ssictl why {0})", id);
    }
  }
}

}  // namespace ssi::queue
