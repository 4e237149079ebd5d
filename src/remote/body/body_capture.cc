// Body: captures the image of a stopped process.
#include <algorithm>
#include <utility>

#include "migration/memory/page_reader.h"
#include "process/capture.h"
#include "process/memory/page_scan.h"
#include "process/procfs/threads.h"
#include "process/tracing/call_runner.h"
#include "remote/body/body.h"

namespace ssi {

Status Body::LeaveVdso(const Tracee& tracee, const std::vector<Vma>& vmas) {
  SSI_TRY(vdso_->Leave(tracee));
  out_of_vdso_.push_back(tracee.pid());
  SSI_ASSIGN(bool awaited, vdso_->HasSignalFrameInBlock(tracee, vmas));
  return awaited
             ? Fail(ErrorCode::kRetry,
                    "a handler for a fault in this node's vdso is under way")
             : Status();
}

Status Body::CaptureThreads(const std::vector<Vma>& vmas, ProcessImage& image) {
  SSI_ASSIGN(RemoteAddr instruction, OwnSyscall());
  image.threads.clear();
  if (leader_exited_) {
    auto& first = image.threads.emplace_back();
    first.tid = image.pid;
    first.exited = true;
  }
  auto capture = [&](HomePid tid, HostPid here) -> Status {
    Tracee tracee(here);
    SSI_TRY(LeaveVdso(tracee, vmas));
    SSI_ASSIGN(ThreadImage thread, CaptureThread(tracee, tid));
    SSI_ASSIGN(thread.name, ReadThreadName(here));
    if (auto size = rseq_sizes_.find(here);
        size != rseq_sizes_.end() && thread.rseq.area != 0) {
      thread.rseq.size = size->second;
    }
    SSI_ASSIGN(auto injector, Injector::Begin(tracee, instruction));
    InjectingRunner runner(injector, here, scratch_page(), kPageSize);
    auto questions = ThreadStateQueries(scratch_page());
    SSI_TRY(runner.Run(questions));
    SSI_TRY(ReadThreadStateResults(runner, questions, thread));
    SSI_TRY(injector.End());
    image.threads.push_back(std::move(thread));
    return {};
  };
  if (!leader_exited_) {
    SSI_TRY(capture(image.pid, pid()));
  }
  for (const auto& [tid, here] : threads_) {
    SSI_TRY(capture(tid, here));
  }
  return {};
}

Result<CapturedProcess> Body::Capture(ProcessImage followed) {
  CapturedProcess captured;
  ProcessImage& image = captured.image;
  image = std::move(followed);
  SSI_TRY(cpuid_patches_ ? cpuid_patches_->Remove(living()) : Status());
  SSI_ASSIGN(auto vmas, ReadVmas(living()));
  SSI_TRY(CaptureThreads(vmas, image));
  {
    SSI_ASSIGN(RemoteAddr instruction, OwnSyscall());
    SSI_ASSIGN(auto injector, Injector::Begin(Tracee(living()), instruction));
    InjectingRunner runner(injector, living(), scratch_page(), kPageSize);
    SSI_TRY(CaptureUntrackedState(runner, image));
    // Keep home's value: 0 selects the default, which differs between the two
    // processes.
    image.states.timer_slack = -1;
    SSI_TRY(injector.End());
  }
  SSI_TRY(CaptureAreas(vmas, captured));
  return captured;
}

void Body::UndoCapture() {
  if (cpuid_patches_) {
    (void)cpuid_patches_->Restore(living());
  }
  for (HostPid here : std::exchange(out_of_vdso_, {})) {
    (void)vdso_->Enter(Tracee(here));  // fails only if the thread is dead
  }
}

std::vector<MemoryRun> Body::RuntimeRanges() const {
  std::vector<MemoryRun> runs = {{Raw(own_page_), kOwnSize}};
  auto carried = vdso_->RuntimeRanges();
  runs.insert(runs.end(), carried.begin(), carried.end());
  if (extra_runtime_ranges_) {
    std::ranges::copy(extra_runtime_ranges_(), std::back_inserter(runs));
  }
  std::sort(runs.begin(), runs.end(),
            [](const MemoryRun& a, const MemoryRun& b) {
              return a.address < b.address;
            });
  return runs;
}

Status Body::CaptureArea(const Vma& vma, const PageScanner& scanner,
                         ProcessImage& image, ScannedPages& pages) const {
  if (vma.kind == Vma::Kind::kVsyscall || vma.kind == Vma::Kind::kOther) {
    return {};
  }
  ImageArea area;
  area.vma = vma;
  if (vma.kind == Vma::Kind::kFile || vma.kind == Vma::Kind::kShared) {
    // kShared: a read-only shared mapping that the program created here.
    auto file = FileOf(vma);
    if (!file) {
      return Fail(ErrorCode::kProtocol, "unknown file mapped at {:#x}",
                  vma.start);
    }
    area.source = ImageArea::Source::kFile;
    area.file = *file;
    area.vma.kind = Vma::Kind::kFile;
    if (vma.kind == Vma::Kind::kFile) {
      SSI_TRY(scanner.Scan(vma, pages));
    }
  } else {
    SSI_TRY(scanner.Scan(vma, pages));
  }
  image.areas.push_back(std::move(area));
  return {};
}

Status Body::CaptureAreas(const std::vector<Vma>& vmas,
                          CapturedProcess& captured) {
  ProcessImage& image = captured.image;
  SSI_ASSIGN(auto scanner, PageScanner::Open(living()));
  auto others = RuntimeRanges();
  ScannedPages pages;
  image.areas.clear();
  for (const auto& vma : vmas) {
    // The kernel may have merged a runtime mapping with one of the program's.
    for (const auto& part : PartsOutside(vma, others)) {
      SSI_TRY(CaptureArea(part, scanner, image, pages));
    }
  }
  const auto& kernel = vdso_->areas();
  image.areas.insert(image.areas.end(), kernel.begin(), kernel.end());
  std::sort(image.areas.begin(), image.areas.end(),
            [](const ImageArea& a, const ImageArea& b) {
              return a.vma.start < b.vma.start;
            });
  std::sort(pages.contents.begin(), pages.contents.end(),
            [](const MemoryRun& a, const MemoryRun& b) {
              return a.address < b.address;
            });
  image.guards = std::move(pages.guards);
  captured.memory = ClassifyContents(vmas, std::move(pages.contents));
  return {};
}

}  // namespace ssi
