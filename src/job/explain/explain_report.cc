#include "job/explain/explain_report.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "base/files.h"
#include "base/text_format.h"
#include "proto/slow_file_text.h"

namespace ssi {

namespace {

double Micros(std::chrono::nanoseconds time) {
  return std::chrono::duration<double, std::micro>(time).count();
}

// Adds the assumptions behind the figures.
void AddNotes(const balancer::Costs& assumed, wire::Explanation& to) {
  to.add_notes(
      fmt::format("Assumed: {:.0f} us per forwarded call, {:.0f} us per call "
                  "answered on the remote node, {:.0f} ms per hop, and a link "
                  "of {:.0f} MB/s. Set your own values with --assume.",
                  Micros(assumed.call), Micros(assumed.answer),
                  Micros(assumed.move) / 1000, assumed.bytes_per_second / 1e6));
  to.add_notes(
      "All processes of CMD are treated as remote. Each call that comes home "
      "counts as two hops: home and back.");
  to.add_notes(
      "Local calls are neither counted nor slowed, as on a remote node. A "
      "change of the signal mask counts as forwarded unless it only blocks "
      "signals.");
  to.add_notes(
      "Bytes are those read and written. Mapped files are not included: they "
      "are sent only to a node that lacks them.");
  to.add_notes(
      "Shared files are files that other nodes see, and home node files that "
      "are only read: calls on them cost nothing extra. Writes to regular "
      "files are asynchronous. The node is assumed to have /dev/fuse and the "
      "shared directories, and no other process to use the files.");
  to.add_notes(
      "Accesses to shared memory are not included. Each costs one forwarded "
      "call, unless all its users are on one node; --stats lists them as "
      "\"touch of shared memory\".");
  to.add_notes(
      "CMD was traced, with no_new_privs: set-uid programs had no privilege, "
      "and debuggers did not work.");
}

std::string Time(double seconds) {
  return seconds < 1 ? fmt::format("{:.1f} ms", seconds * 1000)
                     : fmt::format("{:.2f} s", seconds);
}

std::string Bytes(std::uint64_t bytes) {
  return bytes == 0 ? "-" : FormatSize(bytes);
}

std::string ClassTable(const wire::Explanation& from) {
  std::string text = fmt::format("{:<12} {:>10} {:>14} {:>12}\n", "CLASS",
                                 "CALLS", "FORWARDED", "BYTES");
  for (const auto& sum : from.classes()) {
    text += fmt::format("{:<12} {:>10} {:>14} {:>12}\n", sum.class_(),
                        sum.count(), sum.round_trips(), Bytes(sum.bytes()));
  }
  return text + fmt::format("{:<12} {:>10}\n", "local", "not traced");
}

std::vector<wire::ExplainedCall> SortedByCount(const wire::Explanation& from) {
  std::vector<wire::ExplainedCall> calls(from.calls().begin(),
                                         from.calls().end());
  std::stable_sort(
      calls.begin(), calls.end(),
      [](const auto& a, const auto& b) { return a.count() > b.count(); });
  return calls;
}

// Merges rows that differ only in their reason, which ComeHomeTable() prints.
std::string NumberTable(const wire::Explanation& from) {
  wire::Explanation sums;
  std::map<std::pair<int, std::string>, wire::ExplainedCall*> by_number;
  for (const auto& call : from.calls()) {
    auto*& sum = by_number[{call.number(), call.class_()}];
    if (sum == nullptr) {
      sum = sums.add_calls();
      *sum = call;
    } else {
      sum->set_count(sum->count() + call.count());
      sum->set_bytes(sum->bytes() + call.bytes());
    }
  }
  std::string text = fmt::format("{:>10} {:>7} {:<22} {:<12} {:>12}\n", "CALLS",
                                 "NUMBER", "NAME", "CLASS", "BYTES");
  for (const auto& call : SortedByCount(sums)) {
    text += fmt::format("{:>10} {:>7} {:<22} {:<12} {:>12}\n", call.count(),
                        call.number(), call.name(), call.class_(),
                        Bytes(call.bytes()));
  }
  return text;
}

std::string ComeHomeTable(const wire::Explanation& from) {
  std::string text;
  for (const auto& call : SortedByCount(from)) {
    if (!call.comes_home().empty()) {
      text +=
          WrapText(fmt::format("{:>10} {:<22} ", call.count(), call.name()),
                   fmt::format("{} ({})", call.reason(), call.comes_home()));
    }
  }
  return text.empty() ? "Nothing would come home.\n"
                      : "Would come home, and why:\n" + text;
}

std::string EstimateText(const wire::ExplainedCost& cost) {
  std::string text =
      fmt::format("Estimated cost away: {}\n", Time(cost.seconds()));
  auto line = [&text](const std::string& what, double seconds) {
    text += fmt::format("  {:<50} {:>12}\n", what, Time(seconds));
  };
  line(fmt::format("{} calls forwarded, {} answered remotely",
                   cost.round_trips(), cost.answered_there()),
       cost.call_seconds());
  line(fmt::format("{} read and written",
                   cost.bytes() == 0 ? "nothing" : FormatSize(cost.bytes())),
       cost.data_seconds());
  line(fmt::format("{} calls that come home, two hops each", cost.come_home()),
       cost.hop_seconds());
  return text;
}

}  // namespace

Result<balancer::Costs> ParseAssumptions(std::string_view text) {
  balancer::Costs made;
  const std::map<std::string_view, std::function<void(double)>> fields = {
      {"call",
       [&made](double us) {
         made.call = std::chrono::nanoseconds(std::llround(us * 1e3));
       }},
      {"hop",
       [&made](double ms) {
         made.move = std::chrono::nanoseconds(std::llround(ms * 1e6));
       }},
      {"rate",
       [&made](double mb) {
         made.bytes_per_second = mb * 1e6;
       }},
  };
  while (!text.empty()) {
    auto part = text.substr(0, text.find(','));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    auto equals = part.find('=');
    auto field = fields.find(part.substr(0, equals));
    std::string number(
        equals == std::string_view::npos ? "" : part.substr(equals + 1));
    char* end = nullptr;
    double value = std::strtod(number.c_str(), &end);
    constexpr double kMaxValue = 1e9;
    if (field == fields.end() || number.empty() || *end != '\0' ||
        !(value > 0 && value <= kMaxValue)) {
      return Fail(ErrorCode::kInvalid,
                  "--assume {}: expected call=MICROSECONDS, hop=MILLISECONDS "
                  "or rate=MB/S, above 0",
                  part);
    }
    field->second(value);
  }
  return made;
}

void DescribeTally(const supervisor::CallTally& tally,
                   const balancer::Costs& assumed,
                   wire::Explanation& explanation) {
  wire::ExplainedClass* sum = nullptr;
  for (const auto& [key, row] : tally.rows()) {
    std::string name(supervisor::NameOf(row.call_class));
    if (sum == nullptr || sum->class_() != name) {
      sum = explanation.add_classes();
      sum->set_class_(name);
    }
    sum->set_count(sum->count() + row.count);
    sum->set_round_trips(sum->round_trips() + row.round_trips);
    sum->set_bytes(sum->bytes() + row.bytes);
    auto& call = *explanation.add_calls();
    call.set_number(row.number);
    call.set_name(std::string(row.name));
    call.set_class_(name);
    if (row.call_class == supervisor::CallClass::kComeHome) {
      call.set_comes_home(std::string(supervisor::NameOf(row.comes_home)));
    }
    call.set_reason(supervisor::ReasonOf(row.reason, row.unknown_option));
    call.set_count(row.count);
    call.set_round_trips(row.round_trips);
    call.set_bytes(row.bytes);
  }
  auto estimate = supervisor::Estimate(tally, assumed);
  auto& cost = *explanation.mutable_cost();
  cost.set_seconds(estimate.Sum().count());
  cost.set_round_trips(estimate.round_trips);
  cost.set_answered_there(estimate.notified);
  cost.set_bytes(estimate.bytes);
  cost.set_come_home(estimate.comes_home);
  cost.set_call_seconds(estimate.calls.count());
  cost.set_data_seconds(estimate.data.count());
  cost.set_hop_seconds(estimate.hops.count());
  cost.set_assumed_call_us(Micros(assumed.call));
  cost.set_assumed_answer_us(Micros(assumed.answer));
  cost.set_assumed_hop_ms(Micros(assumed.move) / 1000);
  cost.set_assumed_bytes_per_second(assumed.bytes_per_second);
  AddNotes(assumed, explanation);
}

std::string ExplanationText(const wire::Explanation& explanation) {
  std::string text =
      "ssirun: how the system calls of CMD would run on a remote node\n\n";
  text += ClassTable(explanation) + "\n";
  text += NumberTable(explanation) + "\n";
  text += ComeHomeTable(explanation) + "\n";
  if (!explanation.slow_files().empty()) {
    text += "Slow files:\n" +
            proto::SlowFilesText(explanation.slow_files(), "  - ") + "\n";
  }
  text += EstimateText(explanation.cost()) + "\n";
  for (const auto& note : explanation.notes()) {
    text += WrapText("- ", note);
  }
  return text;
}

}  // namespace ssi
