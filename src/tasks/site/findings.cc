#include "tasks/site/findings.h"

#include <algorithm>

#include "base/printable.h"
#include "base/strings.h"
#include "base/text_format.h"
#include "base/utf8.h"

namespace ssi::site {

namespace {

constexpr const char* kFindingMark = "ssi-check";

Finding MakeFinding(const std::string& id, const std::string& state,
                    const std::string& detail, const std::string& advice) {
  Finding finding;
  finding.set_id(id);
  finding.set_state(state);
  finding.set_detail(ValidUtf8(Printable(detail, ' ')));
  finding.set_advice(ValidUtf8(Printable(advice, ' ')));
  return finding;
}

}  // namespace

Finding Passed(const char* id, const std::string& detail) {
  return MakeFinding(id, "ok", detail, "");
}

Finding Warning(const char* id, const std::string& detail,
                const std::string& advice) {
  return MakeFinding(id, "warning", detail, advice);
}

Finding Failed(const char* id, const std::string& detail,
               const std::string& advice) {
  return MakeFinding(id, "failed", detail, advice);
}

std::string LogLineOf(const Finding& finding) {
  return fmt::format("\n{}\t{}\t{}\t{}\t{}\t.\n", kFindingMark, finding.id(),
                     finding.state(), finding.detail(), finding.advice());
}

Findings FindingsInLog(const std::string& log) {
  Findings findings;
  for (const std::string& line : SplitAt(log, '\n')) {
    if (const auto fields = SplitAt(line, '\t');
        fields.size() == 6 && fields[0] == kFindingMark) {
      *findings.add_checks() =
          MakeFinding(fields[1], fields[2], fields[3], fields[4]);
    }
  }
  return findings;
}

bool HasFailed(const Findings& findings) {
  return std::ranges::contains(findings.checks(), "failed", &Finding::state);
}

std::string FormatFindings(const Findings& findings) {
  std::string text;
  for (const Finding& finding : findings.checks()) {
    text += WrapText(
        fmt::format("{:9}{:13}",
                    finding.state() == "failed" ? "FAILED" : finding.state(),
                    finding.id()),
        finding.detail());
    if (!finding.advice().empty()) {
      text +=
          WrapText(fmt::format("{:9}{:13}", "", "to do:"), finding.advice());
    }
  }
  return text;
}

}  // namespace ssi::site
