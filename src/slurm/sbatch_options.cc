#include "slurm/sbatch_options.h"

#include <getopt.h>

#include <algorithm>
#include <cctype>
#include <deque>
#include <optional>
#include <sstream>

#include "base/spawn.h"
#include "slurm/workers/batch_system.h"

namespace ssi::queue {

namespace {

// NAME[,LETTER] and then ":" for a value or "::" for an optional one. All are
// listed so that abbreviations and values are told apart as by sbatch.
constexpr const char* kKnownOptions =
    "account,A: acctg-freq: array,a: batch: bb: bbf: begin,b: chdir,D: "
    "cluster-constraint: clusters,M: comment: constraint,C: container: "
    "container-id: contiguous core-spec,S: cores-per-socket: cpu-freq: "
    "cpus-per-gpu: cpus-per-task,c: deadline: delay-boot: dependency,d: "
    "distribution,m: error,e: exclude,x: exclusive:: export: export-file: "
    "extra: extra-node-info,B: get-user-env:: gid: gpu-bind: gpu-freq: gpus,G: "
    "gpus-per-node: gpus-per-socket: gpus-per-task: gres: gres-flags: help,h "
    "hint: hold,H ignore-pbs input,i: job-name,J: kill-on-invalid-dep: "
    "licenses,L: mail-type: mail-user: mcs-label: mem: mem-bind: mem-per-cpu: "
    "mem-per-gpu: mincpus: network: nice:: no-kill,k:: no-requeue nodefile,F: "
    "nodelist,w: nodes,N: ntasks,n: ntasks-per-core: ntasks-per-gpu: "
    "ntasks-per-node: ntasks-per-socket: open-mode: output,o: overcommit,O "
    "oversubscribe,s parsable partition,p: prefer: priority: profile: "
    "propagate:: qos,q: quiet,Q reboot requeue reservation: signal: "
    "sockets-per-node: spread-job switches: tasks-per-node: test-only "
    "thread-spec: threads-per-core: time,t: time-min: tmp: tres-bind: "
    "tres-per-task: uid: usage use-min-nodes verbose,v version,V wait,W "
    "wait-all-nodes: wckey: wrap: cluster: ssi-every: ssi-hand-over ssi-max: "
    "ssi-no-io-uring ssi-reconnect ssi-requeue::";

// Each has the variable SBATCH_NAME.
constexpr const char* kOptionsWithVariable =
    "account clusters constraint distribution error exclusive export gpus "
    "gpus-per-node gpus-per-task gpu-bind gres gres-flags cpus-per-gpu hint "
    "input job-name mem-per-cpu mem-per-gpu network no-requeue open-mode "
    "output partition qos requeue reservation signal wait wckey "
    "array=ARRAY_INX mem=MEM_PER_NODE time=TIMELIMIT";

struct OptionTable {
  OptionTable() {
    constexpr int kFirstWithoutLetter = 256;
    for (const std::string& entry : workers::SplitAt(kKnownOptions, ' ')) {
      const auto comma = entry.find(',');
      const bool has_letter = comma != std::string::npos;
      letters += has_letter ? entry.substr(comma + 1) : "";
      rows.push_back(
          {names.emplace_back(entry.substr(0, entry.find_first_of(",:")))
               .c_str(),
           static_cast<int>(std::ranges::count(entry, ':')), nullptr,
           has_letter ? entry[comma + 1]
                      : kFirstWithoutLetter + static_cast<int>(rows.size())});
    }
    rows.push_back({});
  }

  std::string letters = "+:";
  std::deque<std::string> names;
  std::vector<option> rows;
};

std::string AtSource(const std::string& source, const std::string& text) {
  return source.empty() ? text : fmt::format("{}: {}", source, text);
}

void SetOption(SbatchOptions& options, std::string name,
               SbatchOptions::Given given) {
  name = name == "tasks-per-node" ? "ntasks-per-node"
         : name == "cluster"      ? "clusters"
                                  : name;
  if (name == "requeue" || name == "no-requeue") {
    options.by_name.erase(name == "requeue" ? "no-requeue" : "requeue");
  }
  options.by_name[name] = std::move(given);
}

// A long option that the table lacks may be the site's, so sbatch judges it.
Status AddUnknown(const OptionTable& table, const std::string& word,
                  const std::string& source, SbatchOptions& options) {
  const auto sign = std::min(word.find('='), word.size());
  const std::string name =
      word.starts_with("--") ? word.substr(2, sign - 2) : "";
  if (name.starts_with("ssi-") ||
      std::ranges::any_of(table.names, [&name](const auto& known) {
        return known.starts_with(name);
      })) {
    return Fail(ErrorCode::kInvalid,
                "{}: unknown or ambiguous option, or a wrong use of it",
                AtSource(source, word));
  }
  SetOption(options, name,
            {word.substr(std::min(sign + 1, word.size())), source});
  return {};
}

// Each word has its source.
Result<SbatchOptions> ParseWords(Words words, const Words& sources) {
  static const OptionTable table;
  SbatchOptions options;
  words.insert(words.begin(), "sbatch");
  const auto argv = ArgumentsOf(words);
  for (optind = 0;;) {
    const auto at = static_cast<std::size_t>(std::max(optind, 1));
    const int code =
        ::getopt_long(static_cast<int>(words.size()), argv.data(),
                      table.letters.c_str(), table.rows.data(), nullptr);
    if (code == -1) {
      options.operands.assign(words.begin() + optind, words.end());
      return options;
    }
    const std::string& source = sources[at - 1];
    if (code == ':') {
      return Fail(ErrorCode::kInvalid, "{} needs a value",
                  AtSource(source, words[at]));
    }
    if (code == '?') {
      SSI_TRY(AddUnknown(table, words[at], source, options));
    } else {
      SetOption(options,
                std::ranges::find(table.rows, code, &option::val)->name,
                {optarg == nullptr ? "" : optarg, source, optarg != nullptr});
    }
  }
}

// Quotes group, a backslash escapes, and # begins a comment even within a word.
// Returns nullopt if a quote stays open.
std::optional<Words> SplitDirective(const std::string& text) {
  Words words(1);
  char quote = 0;
  for (std::size_t i = 0; i < text.size() && (quote != 0 || text[i] != '#');
       ++i) {
    const char c = text[i];
    if (c == '\\') {
      words.back() += text.substr(++i, 1);
    } else if (c == quote || (quote == 0 && (c == '"' || c == '\''))) {
      quote = c == quote ? '\0' : c;
    } else if (quote == 0 && std::isspace(static_cast<unsigned char>(c)) != 0) {
      words.emplace_back();
    } else {
      words.back() += c;
    }
  }
  std::erase(words, "");
  return quote == 0 ? std::optional(words) : std::nullopt;
}

Status CheckScript(const std::string& script) {
  if (script.starts_with("\xef\xbb\xbf")) {
    return Fail(
        ErrorCode::kInvalid,
        "line 1: it begins with a byte order mark; save it without one");
  }
  if (!script.starts_with("#!") || script.contains('\0')) {
    return Fail(ErrorCode::kInvalid,
                "line 1: a job script is text, and begins with #! and its "
                "interpreter, such as #!/bin/bash");
  }
  if (const auto at = script.find("\r\n"); at != std::string::npos) {
    return Fail(ErrorCode::kInvalid,
                "line {}: it has DOS line breaks; convert it with dos2unix",
                std::ranges::count(script.substr(0, at), '\n') + 1);
  }
  return {};
}

struct Header {
  Status Add(const std::string& line, const std::string& source) {
    const bool is_own = line.starts_with("#SSI ") || line.starts_with("#SSI\t");
    if (foreign.empty() &&
        (line.starts_with("#PBS") || line.starts_with("#BSUB"))) {
      foreign = source;
    }
    if (!is_own && !line.starts_with("#SBATCH")) {
      return {};
    }
    const auto split = SplitDirective(line.substr(is_own ? 4 : 7));
    if (!split) {
      return Fail(ErrorCode::kInvalid, "{}: a quote is not closed", source);
    }
    for (const std::string& word : *split) {
      words.push_back(is_own && word.starts_with("--") &&
                              !word.starts_with("--ssi-")
                          ? fmt::format("--ssi-{}", word.substr(2))
                          : word);
      sources.push_back(source);
    }
    return {};
  }

  Words words;
  Words sources;
  std::string foreign;  // the first line for another batch system
};

}  // namespace

std::string SbatchOptions::Word(const std::string& name) const {
  return fmt::format("--{}{}{}", name, Value(name).empty() ? "" : "=",
                     Value(name));
}

std::unexpected<Error> SbatchOptions::Reject(const std::string& name,
                                             const std::string& why) const {
  return Fail(ErrorCode::kInvalid, "{}: {}",
              AtSource(Has(name) ? by_name.at(name).source : "", Word(name)),
              why);
}

void SbatchOptions::Override(const SbatchOptions& stronger) {
  const Words memory = {"mem", "mem-per-cpu", "mem-per-gpu"};
  if (std::ranges::any_of(memory,
                          std::bind_front(&SbatchOptions::Has, &stronger))) {
    std::erase_if(by_name, [&memory](const auto& entry) {
      return std::ranges::count(memory, entry.first) > 0;
    });
  }
  for (const auto& [name, given] : stronger.by_name) {
    SetOption(*this, name, given);
  }
}

Result<SbatchOptions> ReadCommandLine(const Words& words) {
  return ParseWords(words, Words(words.size()));
}

SbatchOptions ReadVariables(const Words& environment) {
  SbatchOptions options;
  for (const std::string& entry : workers::SplitAt(kOptionsWithVariable, ' ')) {
    std::string variable =
        fmt::format("SBATCH_{}", entry.substr(entry.find('=') + 1));
    std::ranges::transform(variable, variable.begin(), [](char c) {
      return c == '-' ? '_' : static_cast<char>(std::toupper(c));
    });
    if (auto value = workers::ValueIn(environment, variable); !value.empty()) {
      SetOption(options, entry.substr(0, entry.find('=')),
                {std::move(value), variable});
    }
  }
  return options;
}

Result<SbatchOptions> ReadScript(const std::string& script, bool ignores_pbs) {
  SSI_TRY(CheckScript(script));
  Header header;
  std::istringstream lines(script);
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    if (const auto first = line.find_first_not_of(" \t\r\v\f");
        first != std::string::npos && line[first] != '#') {
      break;
    }
    SSI_TRY(header.Add(line, fmt::format("line {}", ++number)));
  }
  SSI_ASSIGN(SbatchOptions options, ParseWords(header.words, header.sources));
  if (!options.operands.empty()) {
    return Fail(ErrorCode::kInvalid, "{}: \"{}\" is not an option",
                header.sources[header.words.size() - options.operands.size()],
                options.operands.front());
  }
  if (!header.foreign.empty() && !ignores_pbs && !options.Has("ignore-pbs")) {
    return Fail(ErrorCode::kInvalid,
                "{}: ssibatch does not translate #PBS and #BSUB lines; write "
                "#SBATCH, or add --ignore-pbs",
                header.foreign);
  }
  return options;
}

}  // namespace ssi::queue
