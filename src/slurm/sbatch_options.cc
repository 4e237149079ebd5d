#include "slurm/sbatch_options.h"

#include <algorithm>
#include <cctype>
#include <optional>

#include "base/environment.h"
#include "base/strings.h"

namespace ssi::slurm {

namespace {

// All are listed so that abbreviations and values are told apart as by sbatch.
constexpr std::string_view kSbatchOptions =
    "+A,account= acctg-freq= a,array= batch= bb= bbf= b,begin= D,chdir= "
    "cluster-constraint= M,clusters= comment= C,constraint= container= "
    "container-id= contiguous S,core-spec= cores-per-socket= cpu-freq= "
    "cpus-per-gpu= c,cpus-per-task= deadline= delay-boot= d,dependency= "
    "m,distribution= e,error= x,exclude= exclusive? export= export-file= "
    "extra= B,extra-node-info= get-user-env? gid= gpu-bind= gpu-freq= G,gpus= "
    "gpus-per-node= gpus-per-socket= gpus-per-task= gres= gres-flags= h,help "
    "hint= H,hold ignore-pbs i,input= J,job-name= kill-on-invalid-dep= "
    "L,licenses= mail-type= mail-user= mcs-label= mem= mem-bind= mem-per-cpu= "
    "mem-per-gpu= mincpus= network= nice? k,no-kill? no-requeue F,nodefile= "
    "w,nodelist= N,nodes= n,ntasks= ntasks-per-core= ntasks-per-gpu= "
    "ntasks-per-node= ntasks-per-socket= open-mode= o,output= O,overcommit "
    "s,oversubscribe parsable p,partition= prefer= priority= profile= "
    "propagate? q,qos= Q,quiet reboot requeue reservation= signal= "
    "sockets-per-node= spread-job switches= tasks-per-node= test-only "
    "thread-spec= threads-per-core= t,time= time-min= tmp= tres-bind= "
    "tres-per-task= uid= usage use-min-nodes v,verbose V,version W,wait "
    "wait-all-nodes= wckey= wrap= cluster= ssi-allocation= ssi-every= ssi-max= "
    "ssi-no-io-uring ssi-reconnect ssi-rehearse? ssi-requeue? ssi-sbatch-dir";

// Each has the variable SBATCH_NAME.
constexpr const char* kOptionsWithVariable =
    "account clusters constraint distribution error exclusive export gpus "
    "gpus-per-node gpus-per-task gpu-bind gres gres-flags cpus-per-gpu hint "
    "input job-name mem-per-cpu mem-per-gpu network no-requeue open-mode "
    "output partition qos requeue reservation signal wait wckey "
    "array=ARRAY_INX mem=MEM_PER_NODE time=TIMELIMIT ssi-allocation ssi-every "
    "ssi-max ssi-no-io-uring ssi-reconnect ssi-requeue";

// A long option that the table lacks may be the site's, so sbatch judges it.
Status AcceptSiteOption(const BadOption& bad, Options& options) {
  const std::string& word = bad.word;
  if (bad.fault == BadOption::Fault::kLacksValue) {
    return Fail(ErrorCode::kInvalid, "{} needs a value",
                AtSource(bad.source, word));
  }
  if (bad.fault == BadOption::Fault::kMisused || !word.starts_with("--") ||
      word.starts_with("--ssi-")) {
    return Fail(ErrorCode::kInvalid,
                "{}: unknown or ambiguous option, or a wrong use of it",
                AtSource(bad.source, word));
  }
  const auto sign = std::min(word.find('='), word.size());
  options.Set(word.substr(2, sign - 2),
              {word.substr(std::min(sign + 1, word.size())), bad.source});
  return {};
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
  explicit Header(const std::string& script) {
    for (int number = 1; const std::string& line : SplitAt(script, '\n')) {
      if (const auto first = line.find_first_not_of(" \t\r\v\f");
          first != std::string::npos && line[first] != '#') {
        break;
      }
      Add(line, fmt::format("line {}", number++));
    }
  }

  void Add(const std::string& line, const std::string& source) {
    const bool is_own = line.starts_with("#SSI ") || line.starts_with("#SSI\t");
    if (foreign.empty() &&
        (line.starts_with("#PBS") || line.starts_with("#BSUB"))) {
      foreign = source;
    }
    if (!is_own && !line.starts_with("#SBATCH")) {
      return;
    }
    const auto split = SplitDirective(line.substr(is_own ? 4 : 7));
    if (!split && unclosed.empty()) {
      unclosed = source;
    }
    for (const std::string& word : split.value_or(Words())) {
      words.push_back(is_own && word.starts_with("--") &&
                              !word.starts_with("--ssi-")
                          ? fmt::format("--ssi-{}", word.substr(2))
                          : word);
      sources.push_back(source);
    }
  }

  Words words;
  Words sources;
  std::string foreign;   // the first line for another batch system
  std::string unclosed;  // the first line with an open quote
};

}  // namespace

Result<Options> ReadCommandLine(const Words& words) {
  return ParseOptions(kSbatchOptions, words, {}, AcceptSiteOption);
}

Result<Options> ReadChanges(const Words& words, const std::string& further) {
  return ParseOptions(fmt::format("{}{}", kSbatchOptions.substr(1), further),
                      words, {}, AcceptSiteOption);
}

// The value of a site's option looks like an operand, and must not end the
// options.
Options SkimCommandLine(const Words& words) {
  return ParseOptions(kSbatchOptions.substr(1), words, {},
                      [](const BadOption&, Options&) { return Status(); })
      .value_or(Options());
}

Options SkimScript(const std::string& script) {
  return SkimCommandLine(Header(script).words);
}

Options ReadVariables(const Words& environment) {
  Options options;
  for (const std::string& entry : SplitAt(kOptionsWithVariable, ' ')) {
    std::string variable =
        fmt::format("SBATCH_{}", entry.substr(entry.find('=') + 1));
    std::ranges::transform(variable, variable.begin(), [](char c) {
      return c == '-' ? '_' : static_cast<char>(std::toupper(c));
    });
    auto value = ValueIn(environment, variable);
    const bool is_switch =
        entry == "ssi-no-io-uring" || entry == "ssi-reconnect";
    const bool is_off =
        is_switch && std::ranges::contains(Words{"0", "no", "false", "off"},
                                           LowerCase(value));
    if (!value.empty() && !is_off) {
      options.Set(entry.substr(0, entry.find('=')),
                  {std::move(value), variable});
    }
  }
  return options;
}

Result<Options> ReadScript(const std::string& script, bool ignores_pbs) {
  SSI_TRY(CheckScript(script));
  const Header header(script);
  if (!header.unclosed.empty()) {
    return Fail(ErrorCode::kInvalid, "{}: a quote is not closed",
                header.unclosed);
  }
  SSI_ASSIGN(Options options, ParseOptions(kSbatchOptions, header.words,
                                           header.sources, AcceptSiteOption));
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

}  // namespace ssi::slurm
