#include "hosts/host_job.h"

#include <utility>

#include <fmt/format.h>

namespace ssi::test {

const HostProgram kReadsAndWrites = {"mawk", R"(mawk 'BEGIN {
  while ((getline line <"input") > 0) {
    hurries = hurries || (getline word <"stop") > 0
    for (i = 0; !hurries && i < 200000; ++i) effort += i
    sum = (sum * 31 + line) % 1000003
    print line, sum >"lines"
    fflush("lines")
  }
  print sum
  exit 3
}')"};

const HostProgram kStartsOthers = {"bash", R"(bash -c '
  for ((line = 1; line <= 100; line++)); do
    for ((i = 0; i < 100000; i++)); do
      [[ ! -e stop ]] || break
    done
    seq $line | sha256sum >>lines
  done
  wc -l <lines
  exit 3')"};

namespace {

constexpr const char* kPrepare =
    "mkdir -p {0}/native && cd {0} && seq 3000 | tee input >native/input && "
    "cd native && echo now >stop && {{ {1} >out 2>err; echo $? >status; }}";

constexpr const char* kStart =
    "cd {0} && {{ ssirun {2} {1} >out 2>err & echo $! >pid; wait $!; "
    "echo $? >status; }}";

constexpr const char* kAwait =
    "until ssictl jobs | awk -v pid=\"$(cat {}/pid)\" "
    "'$1 == pid && $4 > 0 {{ found = 1 }} END {{ exit !found }}'; "
    "do sleep 0.1; done";

Spawn Quiet(Spawn spawn) {
  spawn.out = spawn.err = "/dev/null";
  return spawn;
}

}  // namespace

HostJob::HostJob(const Hosts& hosts, std::string host, std::string directory,
                 const HostProgram& program, const std::string& options)
    : hosts_(hosts),
      host_(std::move(host)),
      directory_(std::move(directory)),
      name_(program.name),
      shell_((
          hosts.Must(host_, fmt::format(kPrepare, directory_, program.command)),
          Quiet(hosts.On(host_, fmt::format(kStart, directory_, program.command,
                                            options))))) {
  // Its node hears of it soon.
  hosts_.Must(host_, fmt::format(kAwait, directory_));
}

bool HostJob::MoveTo(const std::string& node) const {
  hosts_.Must(host_,
              fmt::format("ssictl migrate $(cat {}/pid) {}", directory_, node));
  return node == host_ || hosts_.IsOn(node, name_);
}

std::string HostJob::End(std::chrono::seconds limit) {
  hosts_.Must(host_, fmt::format("echo now >{}/stop", directory_));
  if (!shell_.Wait(limit)) {
    return "it does not end: " +
           hosts_
               .Run(host_, fmt::format("ssictl why $(cat {}/pid)", directory_))
               .out;
  }
  return Judge();
}

std::string HostJob::Judge() const {
  return hosts_.Must(
      host_,
      fmt::format("cd {}; s=$(cat status); if [ $s = 125 -a -s err ]; then "
                  "printf 125; else for f in status out lines; do "
                  "cmp $f native/$f || {{ cat err; exit 0; }}; done 2>&1; "
                  "printf right; fi",
                  directory_));
}

}  // namespace ssi::test
