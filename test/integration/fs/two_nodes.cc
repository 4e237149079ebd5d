#include "integration/fs/two_nodes.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdint>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/unix_socket.h"
#include "fs/shared/answer_question.h"
#include "support/child.h"

namespace ssi::test {

namespace {

constexpr const char* kNoMounts = "no mounts";

bool EnterOwnMounts() {
  const uid_t uid = ::geteuid();
  const gid_t gid = ::getegid();
  if (::unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0) {
    return false;
  }
  std::ofstream("/proc/self/uid_map") << uid << ' ' << uid << " 1";
  std::ofstream("/proc/self/setgroups") << "deny";
  std::ofstream("/proc/self/gid_map") << gid << ' ' << gid << " 1";
  return ::geteuid() == uid;
}

void Send(int socket, const std::string& text) {
  const std::uint64_t size = text.size();
  (void)WriteAll(socket, &size, sizeof size);
  (void)WriteAll(socket, text.data(), text.size());
}

// Empty where the other one has ended.
std::string Receive(int socket) {
  std::uint64_t size = 0;
  if (!ReadAll(socket, &size, sizeof size)) {
    return {};
  }
  std::string text(size, '\0');
  (void)ReadAll(socket, text.data(), text.size());
  return text;
}

std::string Ask(int other, const Mounts& mounts,
                const std::function<FileInquiry::Needs()>& needs,
                std::chrono::milliseconds limit) {
  if (!EnterOwnMounts() || !mounts()) {
    return kNoMounts;
  }
  auto inquiry = FileInquiry::Begin(needs(), limit);
  if (!inquiry) {
    return inquiry.error().message;
  }
  Send(other, inquiry->question().SerializeAsString());
  std::string said = Receive(other);
  FileAnswer answer;
  if (!answer.ParseFromString(said)) {
    return said;
  }
  auto unseen = inquiry->FindUnseen(answer, limit);
  if (!unseen) {
    return said.size() < 200 ? said : unseen.error().message;
  }
  std::string lines;
  for (const auto& file : *unseen) {
    lines += SeenFile::State_Name(file.state) + " " + file.path + "\n";
  }
  return lines;
}

std::string Answer(int other, const Mounts& mounts,
                   std::chrono::milliseconds limit) {
  if (!EnterOwnMounts() || !mounts()) {
    return kNoMounts;
  }
  FileQuestion question;
  if (!question.ParseFromString(Receive(other))) {
    return "no question";
  }
  auto answer = AnswerFileQuestion(question, limit);
  return answer ? answer->SerializeAsString() : answer.error().message;
}

}  // namespace

void SkipWithoutMounts() {
  const pid_t child = ::fork();
  if (child == 0) {
    ::_exit(EnterOwnMounts() && MountMemory("/tmp") ? 0 : 1);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  if (status != 0) {
    SkipTest("this user may not mount");
  }
}

bool Bind(const std::string& from, const std::string& directory,
          unsigned long flags) {
  return ::mount(from.c_str(), directory.c_str(), nullptr, MS_BIND, nullptr) ==
             0 &&
         (flags == 0 || ::mount(nullptr, directory.c_str(), nullptr,
                                MS_BIND | MS_REMOUNT | flags, nullptr) == 0);
}

bool MountMemory(const std::string& directory) {
  return ::mount("none", directory.c_str(), "tmpfs", 0, nullptr) == 0;
}

std::string AskAcross(const Mounts& asker, const Mounts& asked,
                      const std::function<FileInquiry::Needs()>& needs,
                      std::chrono::milliseconds limit) {
  auto ours = MakeSocketPair(SOCK_STREAM);
  auto theirs = MakeSocketPair(SOCK_STREAM);
  REQUIRE((ours && theirs));
  const pid_t second = ::fork();
  if (second == 0) {
    theirs->first.Reset();
    ours->first.Reset();
    ours->second.Reset();
    Send(theirs->second.get(), Answer(theirs->second.get(), asked, limit));
    ::_exit(0);
  }
  theirs->second.Reset();
  const pid_t first = ::fork();
  if (first == 0) {
    ours->first.Reset();
    Send(ours->second.get(), Ask(theirs->first.get(), asker, needs, limit));
    ::_exit(0);
  }
  ours->second.Reset();
  theirs->first.Reset();
  std::string said = Receive(ours->first.get());
  ::waitpid(first, nullptr, 0);
  ::waitpid(second, nullptr, 0);
  return said;
}

}  // namespace ssi::test
