#include "tasks/commands/job_queries.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>

#include <fmt/ranges.h>

#include "base/files.h"
#include "base/strings.h"

namespace ssi::tasks {

namespace {

// squeue omits the leading zeros that scontrol prints.
std::string SlurmDuration(std::int64_t seconds, bool is_padded) {
  const std::string text = fmt::format("{:02}:{:02}:{:02}", seconds / 3600 % 24,
                                       seconds / 60 % 60, seconds % 60);
  if (seconds >= 86400) {
    return fmt::format("{}-{}", seconds / 86400, text);
  }
  return is_padded ? text
                   : text.substr(std::min<std::size_t>(
                         text.find_first_not_of("0:"), 4));
}

std::string SlurmDate(const OwnJob& job, std::time_t time) {
  std::tm local{};
  std::array<char, 64> text{};
  (void)std::strftime(text.data(), text.size(), "%FT%T",
                      ::localtime_r(&time, &local));
  return job.Get("SLURM_TIME_FORMAT") == "%s" ? std::to_string(time)
                                              : text.data();
}

struct JobField {
  char letter;       // in squeue --format
  std::string name;  // in squeue --Format
  std::string title;
  std::string value;
};

// As in Slurm, a job without a limit ends in a year.
std::vector<JobField> FieldsOf(const OwnJob& job, QueryTime now,
                               bool is_padded) {
  const std::int64_t used =
      job.Get(kStartVariable).empty()
          ? 0
          : std::max<std::int64_t>(now.monotonic - job.Number(kStartVariable),
                                   0);
  const std::int64_t limit = job.Number(kTimeoutVariable);
  const std::int64_t left =
      limit == 0 ? 365L * 86400 : std::max<std::int64_t>(limit - used, 0);
  const auto limited = [&](std::int64_t seconds) {
    return limit == 0 ? "UNLIMITED" : SlurmDuration(seconds, is_padded);
  };
  const auto variable = [&job](const char* name) {
    return job.Get(name).empty() ? "(null)" : job.Get(name);
  };
  const unsigned cpus = job.Number("SLURM_CPUS_ON_NODE");
  const bool has_record = !job.Get(kMemoryVariable).empty();
  const std::string memory =
      fmt::format("{}M", has_record ? job.Number(kMemoryVariable)
                                    : MemoryIn(job.environment));
  const unsigned cpus_per_rank =
      job.Number(has_record ? kCpusPerRankVariable : "SLURM_CPUS_PER_TASK");
  return {{'i', "jobid", "JOBID", job.id()},
          {'A', "jobarrayid", "JOBID", job.id()},
          {'j', "name", "NAME", variable("SLURM_JOB_NAME")},
          {'u', "username", "USER", variable("SLURM_JOB_USER")},
          {'U', "userid", "UID", std::to_string(::getuid())},
          {'a', "account", "ACCOUNT", variable("SLURM_JOB_ACCOUNT")},
          {'q', "qos", "QOS", variable("SLURM_JOB_QOS")},
          {'P', "partition", "PARTITION", variable("SLURM_JOB_PARTITION")},
          {'t', "statecompact", "ST", "R"},
          {'T', "state", "STATE", "RUNNING"},
          {'r', "reason", "REASON", "None"},
          {'M', "timeused", "TIME", SlurmDuration(used, is_padded)},
          {'l', "timelimit", "TIME_LIMIT", limited(limit)},
          {'L', "timeleft", "TIME_LEFT", limited(left)},
          {'S', "starttime", "START_TIME", SlurmDate(job, now.real - used)},
          {'e', "endtime", "END_TIME", SlurmDate(job, now.real + left)},
          {'D', "numnodes", "NODES", "1"},
          {'C', "numcpus", "CPUS", std::to_string(cpus)},
          {'c', "cpus-per-task", "MIN_CPUS",
           std::to_string(std::max(cpus_per_rank, 1U))},
          {'#', "numtasks", "TASKS",
           std::to_string(std::max(job.Number(kRanksVariable), 1U))},
          {'m', "minmemory", "MIN_MEMORY", memory},
          {'N', "nodelist", "NODELIST", "localhost"},
          {'R', "reasonlist", "NODELIST(REASON)", "localhost"},
          {'B', "batchhost", "EXEC_HOST", "localhost"},
          {'o', "command", "COMMAND",
           variable(job.Get(kOriginalVariable).empty() ? kScriptVariable
                                                       : kOriginalVariable)},
          {'Z', "workdir", "WORK_DIR", variable("SLURM_SUBMIT_DIR")}};
}

// A field is %[.][WIDTH]LETTER, where the dot aligns it to the right.
std::string FormatFields(const std::string& format,
                         const std::vector<JobField>& fields,
                         std::string JobField::* part) {
  constexpr std::size_t kWidest = 4096;
  std::string line;
  for (std::size_t at = 0; at < format.size(); ++at) {
    const std::size_t letter = format.find_first_not_of(".0123456789", at + 1);
    if (format[at] != '%' || letter == std::string::npos) {
      line += format[at];
      continue;
    }
    const bool is_right = format[at + 1] == '.';
    const auto field =
        std::ranges::find(fields, format[letter], &JobField::letter);
    std::string text = field == fields.end() ? "N/A" : (*field).*part;
    if (const std::size_t width = std::min(
            std::strtoul(&format[at + (is_right ? 2 : 1)], nullptr, 10),
            kWidest);
        width > 0) {
      text = text.substr(0, width);
      text.insert(is_right ? 0 : text.size(), width - text.size(), ' ');
    }
    line += text;
    at = letter;
  }
  return line + "\n";
}

std::string SqueueFormat(const OwnJob& job, const slurm::Options& options,
                         const std::vector<JobField>& fields) {
  std::string format = options.Value("format");
  // Each is NAME[:[.][WIDTH][SUFFIX]].
  for (const std::string& column : SplitAt(options.Value("Format"), ',')) {
    const auto field = std::ranges::find(
        fields, LowerCase(column.substr(0, column.find(':'))), &JobField::name);
    std::string shape =
        column.contains(':') ? column.substr(column.find(':') + 1) : "20";
    shape.insert(std::min(shape.find_first_not_of(".0123456789"), shape.size()),
                 1, field == fields.end() ? '?' : field->letter);
    format += "%" + shape;
  }
  format = format.empty() ? job.Get("SQUEUE_FORMAT") : format;
  return !format.empty()       ? format
         : options.Has("long") ? "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R"
                               : "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R";
}

constexpr std::array kJobDescription = {
    "JobId=%i JobName=%j",
    "UserId=%u(%U)",
    "Account=%a QOS=%q",
    "JobState=%T Reason=%r Dependency=(null)",
    "Requeue=0 Restarts=0 BatchFlag=1 Reboot=0 ExitCode=0:0",
    "RunTime=%M TimeLimit=%l TimeMin=N/A",
    "StartTime=%S EndTime=%e Deadline=N/A",
    "Partition=%P",
    "NodeList=%N",
    "BatchHost=%B",
    "NumNodes=%D NumCPUs=%C NumTasks=%# CPUs/Task=%c",
    "TRES=cpu=%C,mem=%m,node=1",
    "MinCPUsNode=%c MinMemoryNode=%m",
    "Command=%o",
    "WorkDir=%Z"};

bool OnlyLabelsJob(const Words& words) {
  constexpr std::array kLabels = {"update",  "job",  "jobid",
                                  "jobname", "name", "comment"};
  return std::ranges::all_of(words, [&](const std::string& word) {
    return ParseNumber<unsigned>(word) ||
           std::ranges::contains(kLabels, LowerCase(NameOfVariable(word)));
  });
}

}  // namespace

Result<std::optional<QueryAnswer>> AnswerScontrol(const OwnJob& job,
                                                  const Words& arguments,
                                                  QueryTime now) {
  const auto options = ParseArguments(
      "a,all d,details o,oneliner Q,quiet v,verbose M,clusters= local",
      arguments);
  const auto names_job = [&job](const std::string& word) {
    return job.IsNamedBy(word.substr(word.find('=') + 1));
  };
  const bool is_named = std::ranges::any_of(arguments, names_job);
  Words words = options ? options->operands : Words();
  words.resize(4);
  const bool shows = LowerCase(words[0]).starts_with("sho");
  const std::string entity = LowerCase(words[1]);
  if (shows && entity.starts_with("host") &&
      (words[2].empty() || words[2] == "localhost")) {
    return QueryAnswer{"localhost\n"};
  }
  if (!is_named) {
    return std::nullopt;
  }
  SSI_TRY(options);
  if (OnlyLabelsJob(options->operands)) {
    PrintTo(
        STDERR_FILENO,
        "scontrol: warning: a task of ssi keeps its name and has no comment\n");
    return QueryAnswer();
  }
  if (entity == "batch_script" && !job.Get(kScriptVariable).empty()) {
    SSI_ASSIGN(const std::string script, ReadFile(job.Get(kScriptVariable)));
    const std::string file =
        words[3].empty() ? "slurm-" + job.id() + ".sh" : words[3];
    SSI_TRY(file == "-" ? Status() : WriteFileAtomically(file, script, 0600));
    return QueryAnswer{
        file == "-" ? script
                    : fmt::format("batch script for job {} written to {}\n",
                                  job.id(), file)};
  }
  if (!shows || !entity.starts_with("job")) {
    return Fail(
        ErrorCode::kUnsupported,
        "job {} is a task of ssi, for which only `show job` is available",
        job.id());
  }
  const bool is_one_line = options->Has("oneliner");
  return QueryAnswer{FormatFields(
      fmt::format("{}{}",
                  fmt::join(kJobDescription, is_one_line ? " " : "\n   "),
                  is_one_line ? "" : "\n"),
      FieldsOf(job, now, true), &JobField::value)};
}

Result<std::optional<QueryAnswer>> AnswerSqueue(const OwnJob& job,
                                                const Words& arguments,
                                                QueryTime now) {
  if (!HasJobId(fmt::to_string(fmt::join(arguments, " ")), job.id())) {
    return std::nullopt;
  }
  SSI_ASSIGN(
      const auto options,
      ParseArguments("j,jobs= h,noheader o,format= O,Format= l,long t,states= "
                     "a,all r,array u,user= me p,partition= A,account= "
                     "M,clusters= S,sort= n,name= local noconvert v,verbose",
                     arguments));
  Words ids = SplitAt(options.Value("jobs"), ',');
  if (std::erase(ids, job.id()) == 0) {
    return std::nullopt;
  }
  const auto fields = FieldsOf(job, now, false);
  const std::string format = SqueueFormat(job, options, fields);
  QueryAnswer answer{options.Has("noheader")
                         ? ""
                         : FormatFields(format, fields, &JobField::title)};
  if (std::ranges::any_of(
          SplitAt(LowerCase(options.Value("states", "all")), ','),
          [](const std::string& state) {
            return state == "all" || state == "r" || state == "running";
          })) {
    answer.text += FormatFields(format, fields, &JobField::value);
  }
  if (!ids.empty()) {
    answer.rest = {"--noheader", fmt::format("--jobs={}", fmt::join(ids, ","))};
    for (const auto& [name, given] : options.by_name) {
      if (name != "jobs") {
        answer.rest.push_back(options.Word(name));
      }
    }
  }
  return answer;
}

}  // namespace ssi::tasks
