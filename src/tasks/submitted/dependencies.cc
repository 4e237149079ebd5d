#include "tasks/submitted/dependencies.h"

#include <algorithm>
#include <span>

#include <fmt/ranges.h>

#include "base/strings.h"

namespace ssi::queue {

namespace {

Status AddTerms(const std::string& text, Dependencies& dependencies) {
  constexpr std::array kTypes = {"after", "afterany", "afterok", "afternotok",
                                 "aftercorr"};
  if (text == "singleton") {
    dependencies.terms.push_back({text, {}});
    return {};
  }
  auto parts = SplitAt(text, ':');
  if (JobName::Parse(text)) {  // as in "afterok:1,2"
    parts.insert(parts.begin(), dependencies.terms.empty() ||
                                        dependencies.terms.back().job.id == 0
                                    ? "afterany"
                                    : dependencies.terms.back().type);
  }
  if (parts.size() < 2 || !std::ranges::contains(kTypes, parts[0])) {
    return Fail(ErrorCode::kInvalid,
                "write singleton, or TYPE:ID with one of {}",
                fmt::join(kTypes, ", "));
  }
  for (const std::string& part : std::span(parts).subspan(1)) {
    const auto job = JobName::Parse(part);
    if (!job) {
      return Fail(ErrorCode::kInvalid, "\"{}\" is not the id of a job", part);
    }
    dependencies.terms.push_back({parts[0], *job});
  }
  return {};
}

Dependencies::Verdict JudgeTerm(const Dependencies::Term& term,
                                std::uint32_t own_index,
                                const Dependencies::Other& other) {
  using enum Dependencies::Verdict;
  using enum Elements::State;
  if (other.elements == nullptr) {
    return kBlocked;
  }
  const Elements& elements = *other.elements;
  const auto index = term.type == "aftercorr" ? own_index : term.job.index;
  const std::size_t position =
      index ? elements.array().PositionOf(*index).value_or(SIZE_MAX) : SIZE_MAX;
  const auto has = [&](Elements::State state) {
    return position < elements.size() ? elements.StateOf(position) == state
                                      : elements.Count(state) > 0;
  };
  if (has(kWaiting) ||
      ((has(kRunning) || has(kSaved)) && term.type != "after")) {
    return other.is_blocked ? kBlocked : kPending;
  }
  const bool has_failed = has(kFailed) || has(kCancelled);
  return term.type == "after" || term.type == "afterany" ||
                 has_failed == (term.type == "afternotok")
             ? kMet
             : kBlocked;
}

}  // namespace

Result<Dependencies> Dependencies::Parse(const std::string& text) {
  Dependencies dependencies;
  dependencies.needs_only_one = text.contains('?');
  for (const std::string& part :
       SplitAt(text, dependencies.needs_only_one ? '?' : ',')) {
    SSI_TRY(AddTerms(part, dependencies));
  }
  return dependencies;
}

bool Dependencies::IsPerElement() const {
  return std::ranges::contains(terms, "aftercorr", &Term::type);
}

Dependencies::Verdict Dependencies::Judge(std::uint32_t index,
                                          const Facts& facts) const {
  Verdict all = needs_only_one ? Verdict::kBlocked : Verdict::kMet;
  for (const Term& term : terms) {
    const Verdict singleton =
        facts.has_earlier_namesake ? Verdict::kPending : Verdict::kMet;
    const Verdict one = term.job.id == 0
                            ? singleton
                            : JudgeTerm(term, index, facts.find(term.job.id));
    all = needs_only_one ? std::min(all, one) : std::max(all, one);
  }
  return all;
}

}  // namespace ssi::queue
