#include "node/up/ask_pass.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <span>

#include "base/paths.h"
#include "base/unix_socket.h"
#include "process/procfs/stat_fields.h"

namespace ssi::up {

namespace {

constexpr const char* kAskSocket = "SSI_ASKPASS_SOCKET";
constexpr const char* kAskHost = "SSI_ASKPASS_HOST";

// A message is one of these type bytes followed by text.
constexpr char kQuestion = 'q';  // host, newline, ssh's prompt
constexpr char kPrompt = 'p';
constexpr char kTyped = 't';
constexpr char kAnswer = 'a';
constexpr std::size_t kLongestMessage = std::size_t{1} << 17;

Status SendText(const UniqueFd& socket, char kind, const std::string& text) {
  const std::string message = kind + text;
  return SendWithFds(socket.get(), std::as_bytes(std::span(message)), {});
}

// Returns an empty string on error or end of file.
std::string ReceiveText(const UniqueFd& socket) {
  auto message = ReceiveWithFds(socket.get(), kLongestMessage);
  return !message || message->data.empty()
             ? ""
             : std::string(reinterpret_cast<const char*>(message->data.data()),
                           message->data.size());
}

// Returns the ancestors of `pid`, from its parent up to a child of this
// process. Empty if it does not descend from such a child.
std::vector<pid_t> AncestorsOf(pid_t pid) {
  std::vector<pid_t> ancestors;
  for (;;) {
    pid = ParentOf(HostPid{pid});
    if (pid <= 0) {
      return {};
    }
    if (pid == ::getpid()) {
      return ancestors;
    }
    ancestors.push_back(pid);
  }
}

// Reads a line. Returns nullopt on end of file, or if an fd in `others` becomes
// readable.
std::optional<std::string> ReadTyped(int terminal, std::array<int, 2> others) {
  std::array<pollfd, 3> watched = {
      {{terminal, POLLIN, 0}, {others[0], POLLIN, 0}, {others[1], POLLIN, 0}}};
  std::string line;
  char letter = 0;
  while (::poll(watched.data(), watched.size(), -1) == 1 &&
         watched[0].revents != 0 && ::read(terminal, &letter, 1) == 1) {
    if (letter == '\n') {
      return line;
    }
    line += letter;
  }
  return std::nullopt;
}

// Restores the terminal settings however the prompt ends.
std::optional<std::string> AskOnTerminal(const std::string& prompt,
                                         const UniqueFd& socket) {
  auto terminal = Open("/dev/tty", O_RDWR | O_NOCTTY);
  termios before{};
  if (!terminal || ::tcgetattr(terminal->get(), &before) != 0) {
    return std::nullopt;
  }
  sigset_t ends;
  ::sigemptyset(&ends);
  for (int signal : {SIGINT, SIGQUIT, SIGTERM, SIGHUP}) {
    ::sigaddset(&ends, signal);
  }
  ::sigprocmask(SIG_BLOCK, &ends, nullptr);
  const UniqueFd signals(::signalfd(-1, &ends, SFD_CLOEXEC));
  // ssh does not mark secret answers, so echo only host key confirmations.
  termios now = before;
  if (prompt.find("(yes/no") == std::string::npos &&
      !prompt.starts_with("Please type 'yes'")) {
    now.c_lflag = (now.c_lflag & ~tcflag_t{ECHO}) | ECHONL;
  }
  ::tcsetattr(terminal->get(), TCSAFLUSH, &now);
  (void)WriteAll(terminal->get(), prompt.data(), prompt.size());
  auto typed = ReadTyped(terminal->get(), {signals.get(), socket.get()});
  ::tcsetattr(terminal->get(), TCSANOW, &before);
  return typed;
}

std::optional<std::string> AnswerTo(const std::string& prompt,
                                    const std::string& path) {
  const char* host = std::getenv(kAskHost);
  auto socket = ConnectUnix(path);
  if (host == nullptr || !socket ||
      !SendText(*socket, kQuestion, host + ("\n" + prompt))) {
    return std::nullopt;
  }
  std::string message = ReceiveText(*socket);
  while (message.starts_with(kPrompt)) {
    auto typed = AskOnTerminal(message.substr(1), *socket);
    message =
        typed && SendText(*socket, kTyped, *typed) ? ReceiveText(*socket) : "";
  }
  return message.starts_with(kAnswer) ? std::optional(message.substr(1))
                                      : std::nullopt;
}

}  // namespace

Result<std::unique_ptr<AskPass>> AskPass::Start(Loop& loop,
                                                Passwords& passwords,
                                                std::function<void()> on_ask) {
  SSI_TRY(MakePrivateDir(RuntimeDir()));
  // A fixed path is safe: LockCluster admits one command at a time.
  std::string path = RuntimeDir() + "/ask";
  SSI_ASSIGN(UniqueFd socket, ListenUnix(path));
  std::unique_ptr<AskPass> made(
      new AskPass(loop, passwords, std::move(path), std::move(socket)));
  made->on_ask_ = std::move(on_ask);
  return made;
}

AskPass::AskPass(Loop& loop, Passwords& passwords, std::string path,
                 UniqueFd socket)
    : loop_(loop),
      passwords_(passwords),
      path_(std::move(path)),
      socket_(std::move(socket)) {
  AwaitAsker();
}

AskPass::~AskPass() {
  ::unlink(path_.c_str());
}

std::vector<std::string> AskPass::VariablesFor(const std::string& host) const {
  return {"SSH_ASKPASS=" + ProgramDirectory() + "/ssictl",
          "SSH_ASKPASS_REQUIRE=force", fmt::format("{}={}", kAskSocket, path_),
          fmt::format("{}={}", kAskHost, host)};
}

void AskPass::AwaitAsker() {
  watch_.reset();
  asker_.Reset();
  watch_.emplace(loop_, socket_.get(), [this] { Accept(); });
}

void AskPass::Accept() {
  UniqueFd asker(::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  const auto peer = CredentialsOf(asker.get());
  // Do not give passwords to the user's other programs.
  const auto ancestors = peer ? AncestorsOf(peer->pid) : std::vector<pid_t>();
  if (ancestors.empty()) {
    return;
  }
  question_ = {.ssh = ancestors.front()};
  is_of_host_ = ancestors.size() == 1;
  asker_ = std::move(asker);
  watch_.emplace(loop_, asker_.get(), [this] { OnMessage(); });
}

void AskPass::OnMessage() {
  const std::string message = ReceiveText(asker_);
  const auto end = message.find('\n');
  Passwords::Step step;
  if (message.starts_with(kQuestion) && end != std::string::npos) {
    question_.host = is_of_host_ ? message.substr(1, end - 1) : "";
    question_.prompt = message.substr(end + 1);
    step = passwords_.Asked(question_);
  } else if (message.starts_with(kTyped)) {
    step = passwords_.Typed(question_, message.substr(1));
  } else {
    AwaitAsker();
    return;
  }
  if (!step.answer) {
    on_ask_();
  }
  // If this fails, the next read sees the disconnect.
  (void)SendText(asker_, step.answer ? kAnswer : kPrompt,
                 step.answer.value_or(step.prompt));
}

std::optional<int> AnswerForSsh(int argc, char** argv) {
  const char* path = std::getenv(kAskSocket);
  // A prompt contains a space or colon, unlike `ssictl nodes` in a
  // ProxyCommand.
  if (path == nullptr || argc != 2 ||
      std::string_view(argv[1]).find_first_of(" :") == std::string_view::npos) {
    return std::nullopt;
  }
  const std::string prompt = argv[1];
  const char* kind = std::getenv("SSH_ASKPASS_PROMPT");
  if (kind != nullptr && std::string_view(kind) == "none") {
    // A notice that needs no answer, such as a request to touch a security key.
    const std::string shown = "\r\033[K" + prompt + "\n";
    auto terminal = Open("/dev/tty", O_WRONLY | O_NOCTTY);
    return terminal && WriteAll(terminal->get(), shown.data(), shown.size())
               ? 0
               : 1;
  }
  const auto answer = AnswerTo(prompt, path);
  const std::string line = answer.value_or("") + "\n";
  return answer && WriteAll(STDOUT_FILENO, line.data(), line.size()) ? 0 : 1;
}

}  // namespace ssi::up
