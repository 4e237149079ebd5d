#include "remote/sandbox/sandbox_kind.h"

#include <algorithm>
#include <array>
#include <cerrno>

#include "remote/sandbox/sandbox.h"

namespace ssi {

namespace {

struct KindDescription {
  SandboxKind kind;
  std::string_view name;
  std::string_view meaning;
};

constexpr std::array kKindDescriptions = {
    KindDescription{SandboxKind::kNamespaces, "namespaces",
                    "seccomp, and namespaces that hide this node's files, "
                    "processes and network"},
    KindDescription{SandboxKind::kFewNamespaces, "few-namespaces",
                    "seccomp, and namespaces that hide this node's files and "
                    "processes, but not its network"},
    KindDescription{SandboxKind::kLandlock, "landlock",
                    "no namespaces; seccomp and Landlock isolate guests from "
                    "your file contents and processes"},
    KindDescription{SandboxKind::kFilter, "filter",
                    "no namespaces and no Landlock; only seccomp isolates "
                    "guests from your account"}};

const KindDescription& InWords(SandboxKind kind) {
  return kKindDescriptions.at(static_cast<std::size_t>(kind));
}

// Also tests the time namespace, which is otherwise created only for a guest.
Status TrySandbox(SandboxKind kind) {
  SSI_ASSIGN(auto sandbox, Sandbox::Make(kind));
  return HasNamespaces(kind) ? sandbox.SetClockOffsets({}) : Status();
}

}  // namespace

std::string_view NameOf(SandboxKind kind) {
  return InWords(kind).name;
}

std::optional<SandboxKind> SandboxKindNamed(std::string_view name) {
  const auto* found =
      std::ranges::find(kKindDescriptions, name, &KindDescription::name);
  return found == kKindDescriptions.end() ? std::nullopt
                                          : std::optional(found->kind);
}

std::string_view MeaningOf(SandboxKind kind) {
  return InWords(kind).meaning;
}

Result<SandboxKind> StrongestSandbox(SandboxKind weakest) {
  Error last;
  for (const KindDescription& one : kKindDescriptions) {
    auto made = TrySandbox(one.kind);
    if (made) {
      return one.kind;
    }
    last = made.error();
    const int err = last.sys_errno;
    if (one.kind == weakest || err == ENOMEM || err == EAGAIN ||
        err == EMFILE || err == ENFILE) {
      break;
    }
  }
  return std::unexpected(last);
}

}  // namespace ssi
