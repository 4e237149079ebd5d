#include "tasks/commands/apptainer.h"

#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

#include "base/spawn.h"
#include "checkpoint/space/containers.h"
#include "tasks/containers/container_client.h"
#include "tasks/containers/container_server.h"
#include "tasks/job/command_directory.h"

namespace ssi::tasks {

namespace {

// These affect only mounts, the environment and the working directory.
constexpr std::array kContainerFlags = {
    "-q",        "--quiet",    "-s",         "--silent",   "-v",
    "--verbose", "--nocolor",  "-e",         "--cleanenv", "--no-home",
    "--no-init", "--no-privs", "--no-https", "--nv",       "--rocm",
    "-u",        "--userns"};
constexpr std::array kContainerOptions = {
    "-B",         "--bind", "--mount", "--no-mount", "--env",
    "--env-file", "--pwd",  "--cwd",   "-H",         "--home"};
// The variables for options whose effects the server does not notice.
constexpr std::array kUnservedVariables = {
    "FAKEROOT", "OVERLAY", "OVERLAYIMAGE", "WRITABLE", "COMPAT",
    "APP",      "APPNAME", "SECURITY",     "NO_UMASK", "UNSQUASH"};

Result<int> EnterContainer(const LeasedContainer& container,
                           ContainerCall call) {
  constexpr int kFatal = 255;  // as from Apptainer
  PrintTo(STDERR_FILENO, container.errors);
  PrintTo(STDOUT_FILENO, container.output);
  if (::chdir(container.inside.directory().c_str()) != 0 ||
      ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
    return FailErrno(errno, "enter {}", container.inside.directory());
  }
  SSI_TRY(AllowChroot(false));
  Environment environment(container.inside.environment().begin(),
                          container.inside.environment().end());
  if (call.is_run) {
    for (std::string& variable : environment) {
      if (variable == "APPTAINER_COMMAND=exec" ||
          variable == "SINGULARITY_COMMAND=exec") {
        variable = NameOfVariable(variable) + "=run";
      }
    }
    const char* script = "/.singularity.d/runscript";
    call.command.insert(call.command.begin(),
                        ::access(script, X_OK) == 0 ? script : "/bin/sh");
  }
  ::setenv("PATH", ValueIn(environment, "PATH").c_str(), 1);
  PrintTo(STDERR_FILENO,
          fmt::format("FATAL:   {}\n",
                      Execute(call.command, environment).error().message));
  return kFatal;
}

// Changes this process's root.
Result<LeasedContainer> LeaseFor(const std::string& program,
                                 const ContainerCall& call,
                                 const Environment& environment) {
  checkpoint::Container wanted;
  wanted.add_command(program);
  wanted.mutable_command()->Add(call.options.begin(), call.options.end());
  wanted.set_image(call.image);
  std::error_code gone;
  wanted.set_directory(std::filesystem::current_path(gone));
  wanted.mutable_environment()->Add(environment.begin(), environment.end());
  SSI_ASSIGN(auto container, LeaseContainer(wanted));
  // NOLINTNEXTLINE(clang-analyzer-unix.Chroot): EnterContainer() changes the
  // directory
  if (::chroot(container.inside.root().c_str()) != 0) {
    return FailErrno(errno, "enter the container");
  }
  return container;
}

}  // namespace

Result<ContainerCall> ParseContainerCall(const Words& arguments,
                                         const Environment& environment) {
  const auto verb = std::ranges::find_if(
      arguments,
      [](const std::string& word) { return !word.starts_with('-'); });
  if (verb == arguments.end() || (*verb != "exec" && *verb != "run")) {
    return Fail(ErrorCode::kInvalid, "another command");
  }
  auto word = arguments.begin();
  for (; word != arguments.end() && (word == verb || word->starts_with('-'));
       ++word) {
    const std::string name =
        word->substr(0, word->starts_with("--") ? word->find('=') : 2);
    if (std::ranges::contains(kContainerOptions, name)) {
      word += name == *word && word + 1 != arguments.end() ? 1 : 0;
    } else if (word != verb && !std::ranges::contains(kContainerFlags, *word)) {
      return Fail(ErrorCode::kUnsupported, "it has the option {}", *word);
    }
  }
  if (arguments.end() - word < (*verb == "run" ? 1 : 2)) {
    return Fail(ErrorCode::kInvalid, "too few arguments");
  }
  if (word->starts_with("instance:")) {
    return Fail(ErrorCode::kUnsupported, "it is an instance");
  }
  for (const std::string name : kUnservedVariables) {
    if (!(ValueIn(environment, "APPTAINER_" + name) +
          ValueIn(environment, "SINGULARITY_" + name))
             .empty()) {
      return Fail(ErrorCode::kUnsupported, "APPTAINER_{} is set", name);
    }
  }
  ContainerCall call{{arguments.begin(), word},
                     *word,
                     {word + 1, arguments.end()},
                     *verb == "run"};
  *(call.options.begin() + (verb - arguments.begin())) = "exec";
  return call;
}

Result<int> RunApptainer(const std::string& name, Words arguments,
                         Environment environment) {
  constexpr int kNotFound = 127;
  ::prctl(PR_SET_NAME, checkpoint::kContainerClientName);
  environment = WithRealContainers(std::move(environment));
  const std::string program = FindProgram(name, SearchPathOf(environment));
  if (program.empty()) {
    PrintTo(STDERR_FILENO, name + ": command not found\n");
    return kNotFound;
  }
  if (ValueIn(environment, "_").ends_with(name)) {
    SetVariable(environment, "_", program);
  }
  const auto call = ParseContainerCall(arguments, environment);
  const auto container = call ? LeaseFor(program, *call, environment)
                              : std::unexpected(call.error());
  if (container) {
    return EnterContainer(*container, *call);
  }
  if (container.error().code != ErrorCode::kInvalid) {
    WarnOfRealContainer(container.error().message);
  }
  SSI_TRY(AllowChroot(false));
  arguments.insert(arguments.begin(), program);
  return Execute(arguments, environment);
}

}  // namespace ssi::tasks
