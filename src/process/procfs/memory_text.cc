#include "process/procfs/memory_text.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>

#include <fmt/format.h>

#include "base/files.h"
#include "process/kernel.h"
#include "process/procfs/stat_fields.h"
#include "process/procfs/status_text.h"

namespace ssi {

namespace {

// Consumes and returns the next line of `text`, including its newline.
std::string_view NextLine(std::string_view& text) {
  auto line = text.substr(0, text.find('\n'));
  line = text.substr(0, std::min(line.size() + 1, text.size()));
  text.remove_prefix(line.size());
  return line;
}

// show_vma_header_prefix and seq_pad (fs/proc/task_mmu.c).
std::string Header(const Vma& vma, std::string_view name) {
  bool shared = vma.kind == Vma::Kind::kShared;
  std::string line =
      fmt::format("{:08x}-{:08x} {}{}{}{} {:08x} {:02x}:{:02x} {} ", vma.start,
                  vma.end, (vma.prot & PROT_READ) != 0 ? 'r' : '-',
                  (vma.prot & PROT_WRITE) != 0 ? 'w' : '-',
                  (vma.prot & PROT_EXEC) != 0 ? 'x' : '-', shared ? 's' : 'p',
                  vma.offset, vma.device_major, vma.device_minor, vma.inode);
  if (!name.empty()) {
    constexpr std::size_t kNameColumn = 73;
    line.resize(std::max(line.size() + 1, kNameColumn), ' ');
    line += name;
  }
  line += '\n';
  return line;
}

// ---- smaps ------------------------------------------------------------------

// A parsed line such as "Rss: 132 kB".
struct Size {
  std::string_view name;
  std::uint64_t kilobytes = 0;
};
std::optional<Size> ReadSize(std::string_view line) {
  auto colon = line.find(':');
  if (colon == std::string_view::npos || !line.ends_with(" kB\n")) {
    return std::nullopt;
  }
  auto number = line.substr(colon + 1);
  number.remove_suffix(std::string_view(" kB\n").size());
  number.remove_prefix(
      std::min(number.find_first_not_of(" \t"), number.size()));
  auto value = ParseNumber<std::uint64_t>(number);
  return value ? std::optional(Size{line.substr(0, colon), *value})
               : std::nullopt;
}
std::string SizeLine(std::string_view name, std::uint64_t kilobytes) {
  return fmt::format("{:<16}{:8} kB\n", fmt::format("{}:", name), kilobytes);
}

// Returns the lines after each mapping's header, keyed by start address.
std::map<std::uint64_t, std::string_view> ReadDetails(std::string_view smaps) {
  std::map<std::uint64_t, std::string_view> details;
  std::string_view* last = nullptr;
  while (!smaps.empty()) {
    auto line = NextLine(smaps);
    if (line[0] >= 'A' && line[0] <= 'Z') {
      if (last != nullptr) {
        *last = {last->data(), last->size() + line.size()};
      }
      continue;
    }
    auto start = ParseNumber<std::uint64_t>(line.substr(0, line.find('-')), 16);
    last = start ? &details[*start] : nullptr;
    if (last != nullptr) {
      *last = {line.data() + line.size(), 0};
    }
  }
  return details;
}

// Caps each figure at the size of the shown mapping, which the kernel may have
// merged with pages that are not the program's.
std::string DetailsText(const ShownArea& area, std::string_view details) {
  std::string text;
  std::uint64_t size = area.vma.size() >> 10;
  while (!details.empty()) {
    auto line = NextLine(details);
    auto entry = ReadSize(line);
    if (!entry || entry->name.ends_with("PageSize")) {
      text += line;
    } else {
      text += SizeLine(entry->name, entry->name == "Size"
                                        ? size
                                        : std::min(entry->kilobytes, size));
    }
  }
  return text;
}

bool IsShown(std::span<const ShownArea> areas, std::uint64_t start) {
  return std::any_of(areas.begin(), areas.end(),
                     [start](const auto& area) { return area.from == start; });
}

// ---- status and stat --------------------------------------------------------

// Returns the value to show for a memory line of status; nullopt for other
// lines.
std::optional<std::uint64_t> StatusSize(std::string_view name,
                                        std::uint64_t home,
                                        std::string_view there,
                                        const HiddenMemory& hidden) {
  constexpr std::array<std::string_view, 10> kSame = {
      "VmLck", "VmPin", "VmRSS", "RssAnon", "VmStk",
      "VmExe", "VmPTE", "VmPMD", "VmSwap",  "HugetlbPages"};
  auto number = [there](std::string_view of) {
    return StatusNumber(there, of).value_or(0);
  };
  auto without = [&number](std::string_view of, std::uint64_t bytes) {
    std::uint64_t value = number(of);
    return value - std::min(value, bytes >> 10);
  };
  if (std::find(kSame.begin(), kSame.end(), name) != kSame.end()) {
    return number(name);
  }
  if (name == "VmPeak") {
    return std::max(home, without(name, hidden.all));
  }
  if (name == "VmHWM") {
    return std::max({home, number(name), hidden.earlier_peak_rss >> 10});
  }
  if (name == "VmSize") {
    return without(name, hidden.all);
  }
  if (name == "VmData") {
    return without(name, hidden.data);
  }
  if (name == "VmLib") {
    return without(name, hidden.code);
  }
  // On a remote node a mapped file may be a memfd, so RssShmem counts as
  // RssFile.
  if (name == "RssFile") {
    return number("RssFile") + number("RssShmem");
  }
  return name == "RssShmem" ? std::optional<std::uint64_t>(0) : std::nullopt;
}

// Edits the fields of /proc/PID/stat and statm, numbered as in proc(5).
class Fields {
 public:
  // `first` is the number of the field that starts at offset `from`.
  Fields(std::string text, std::size_t from, std::size_t first)
      : text_(std::move(text)), from_(from), first_(first) {}
  void Set(std::size_t field, std::uint64_t value) {
    std::size_t at = from_;
    for (std::size_t i = first_; i < field && at != std::string::npos; ++i) {
      at = text_.find(' ', at);
      at += at == std::string::npos ? 0 : 1;
    }
    if (at != std::string::npos) {
      std::size_t end = std::min(text_.find_first_of(" \n", at), text_.size());
      text_.replace(at, end - at, std::to_string(value));
    }
  }
  std::string Take() { return std::move(text_); }

 private:
  std::string text_;
  std::size_t from_;
  std::size_t first_;
};

}  // namespace

std::string MapsText(std::span<const ShownArea> areas) {
  std::string text;
  for (const auto& area : areas) {
    text += Header(area.vma, area.vma.name);
  }
  return text;
}

std::string SmapsText(std::span<const ShownArea> areas,
                      std::string_view smaps) {
  auto details = ReadDetails(smaps);
  std::string text;
  for (const auto& area : areas) {
    text += Header(area.vma, area.vma.name);
    text += DetailsText(area, details[area.from]);
  }
  return text;
}

std::string SmapsRollupText(std::span<const ShownArea> areas,
                            std::string_view smaps, std::string_view rollup) {
  // Totals of the hidden mappings.
  std::map<std::string, std::uint64_t, std::less<>> hidden;
  for (auto [start, details] : ReadDetails(smaps)) {
    bool shown = IsShown(areas, start);
    while (!shown && !details.empty()) {
      if (auto entry = ReadSize(NextLine(details))) {
        hidden[std::string(entry->name)] += entry->kilobytes;
      }
    }
  }
  hidden["Pss_Anon"] = hidden["Pss"];  // all of it is ours
  Vma all;
  for (const auto& area : areas) {
    if (area.vma.kind != Vma::Kind::kVsyscall) {
      all.start = all.end == 0 ? area.vma.start : all.start;
      all.end = area.vma.end;
    }
  }
  std::string text = Header(all, "[rollup]");
  (void)NextLine(rollup);
  auto shared = StatusNumber(rollup, "Pss_Shmem").value_or(0);
  while (!rollup.empty()) {
    auto line = NextLine(rollup);
    auto entry = ReadSize(line);
    if (!entry) {
      text += line;
      continue;
    }
    std::uint64_t value = entry->kilobytes;
    value -= std::min(value, hidden[std::string(entry->name)]);
    if (entry->name == "Pss_File") {
      value += shared;  // remotely a file may be a memfd
    } else if (entry->name == "Pss_Shmem") {
      value = 0;
    }
    text += SizeLine(entry->name, value);
  }
  return text;
}

std::string NumaMapsText(std::span<const ShownArea> areas,
                         std::string_view numa_maps) {
  std::map<std::uint64_t, std::string_view> lines;
  while (!numa_maps.empty()) {
    auto line = NextLine(numa_maps);
    auto space = line.find(' ');
    auto start = ParseNumber<std::uint64_t>(line.substr(0, space), 16);
    if (start && space != std::string_view::npos) {
      lines[*start] = line.substr(space);
    }
  }
  std::string text;
  for (const auto& area : areas) {
    auto line = lines.find(area.from);
    if (line == lines.end()) {
      continue;  // [vsyscall], or a new mapping
    }
    std::string rest(line->second);
    constexpr std::string_view kFile = " file=";
    if (auto at = rest.find(kFile); at != std::string::npos) {
      std::string name = area.vma.inode == 0 ? "" : std::string(kFile);
      for (char c : area.vma.inode == 0 ? "" : area.vma.name) {
        // Newlines are already escaped this way in maps (seq_file_path).
        bool plain = c != ' ' && c != '\t' && c != '=';
        name += plain ? std::string(1, c) : fmt::format("\\{:03o}", c);
      }
      auto end = std::min(rest.find_first_of(" \n", at + 1), rest.size());
      rest.replace(at, end - at, name);
    }
    text += fmt::format("{:08x}{}", area.vma.start, rest);
  }
  return text;
}

HiddenMemory HiddenIn(std::span<const Vma> vmas,
                      std::span<const ShownArea> areas) {
  HiddenMemory hidden;
  auto count = [&hidden](const Vma& vma, std::uint64_t sign) {
    bool writable = (vma.prot & PROT_WRITE) != 0;
    bool code = (vma.prot & PROT_EXEC) != 0 && !writable;
    if (vma.kind != Vma::Kind::kVsyscall) {
      hidden.all += sign * vma.size();
      hidden.code += code ? sign * vma.size() : 0;
      hidden.data += writable ? sign * vma.size() : 0;
    }
  };
  for (const auto& vma : vmas) {
    count(vma, 1);
  }
  for (const auto& area : areas) {
    count(area.vma, ~std::uint64_t{0});  // minus
  }
  return hidden;
}

std::string StatmText(std::string_view there, const HiddenMemory& hidden) {
  StatFields numbers(fmt::format("() {}", there));
  Fields fields{std::string(there), 0, 1};
  auto reduce = [&](std::size_t field, std::uint64_t bytes) {
    constexpr std::size_t kBefore = 2;  // StatFields numbers from 3
    std::uint64_t value = numbers.Unsigned(field + kBefore).value_or(0);
    fields.Set(field, value - std::min(value, bytes / kPageSize));
  };
  reduce(1, hidden.all);
  reduce(6, hidden.data);
  return fields.Take();
}

std::string StatText(std::string_view home, std::string_view there,
                     const HiddenMemory& hidden, const CpuTime& cpu_time) {
  constexpr std::size_t kUserTime = 14;
  constexpr std::size_t kSystemTime = 15;
  constexpr std::size_t kSize = 23;
  constexpr std::size_t kResident = 24;
  StatFields at_home{std::string(home)};
  StatFields away{std::string(there)};
  Fields fields(std::string(home), std::min(home.rfind(')'), home.size()) + 2,
                3);
  auto ticks = [](std::chrono::nanoseconds time) {
    return static_cast<std::uint64_t>(time.count() * ::sysconf(_SC_CLK_TCK) /
                                      1'000'000'000);
  };
  fields.Set(kUserTime,
             at_home.Unsigned(kUserTime).value_or(0) + ticks(cpu_time.user));
  fields.Set(kSystemTime, at_home.Unsigned(kSystemTime).value_or(0) +
                              ticks(cpu_time.system));
  std::uint64_t size = away.Unsigned(kSize).value_or(0);
  fields.Set(kSize, size - std::min(size, hidden.all));
  fields.Set(kResident, away.Unsigned(kResident).value_or(0));
  return fields.Take();
}

std::string StatusText(std::string_view home, std::string_view there,
                       const HiddenMemory& hidden) {
  std::string text;
  while (!home.empty()) {
    auto line = NextLine(home);
    if (line.starts_with("TracerPid:")) {
      text += "TracerPid:\t0\n";  // a remote has no tracer but ssi
      continue;
    }
    auto entry = ReadSize(line);
    auto value = entry
                     ? StatusSize(entry->name, entry->kilobytes, there, hidden)
                     : std::nullopt;
    text += value ? fmt::format("{}:\t{:8} kB\n", entry->name, *value)
                  : std::string(line);
  }
  return text;
}

}  // namespace ssi
