#include "remote/guest_target.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <iterator>
#include <map>
#include <memory>

#include <spdlog/spdlog.h>

#include "fs/away/home_file_fetcher.h"
#include "fs/away/open_locally.h"
#include "fs/shared/answer_question.h"
#include "fs/shared/mount_directories.h"
#include "migration/image_wire.h"
#include "proto/session_frames.h"
#include "remote/admission.h"
#include "remote/calls/guest_realtime.h"

namespace ssi {

using std::chrono::nanoseconds;

namespace {

constexpr std::chrono::milliseconds kDirectoriesLimit{1000};

std::vector<HomePid> TidsOf(const migration::FirstRecord& first) {
  if (const auto* pre_copy = std::get_if<memory::PreCopy>(&first)) {
    return {pre_copy->pid};
  }
  const ProcessImage& image = std::get<CapturedProcess>(first).image;
  std::vector<HomePid> tids = {image.pid};
  for (const auto& thread : image.threads) {
    tids.push_back(thread.tid);
  }
  return tids;
}

void ReportRefusedDirectories(AwayProcess& process,
                              const FileQuestion& question,
                              const FileAnswer& answer) {
  for (int i = 0; i < question.files_size(); ++i) {
    const std::string& path = question.files(i).path();
    if (!std::ranges::contains(process.context.directories, path,
                               &SharedDirectory::path)) {
      const auto state = i < answer.files_size() ? answer.files(i).state()
                                                 : SeenFile::NOT_COMPARED;
      process.channel.Send(proto::session::kRefusedDirectory, 0,
                           static_cast<std::uint64_t>(state),
                           {std::as_bytes(std::span(path))});
    }
  }
}

}  // namespace

// Fails the migration of a process that was already admitted.
void GuestTarget::Fail(const Error& error) {
  const std::string& node = process_.context.policy.node;
  hooks_.tell(migration::StepFailed{
      error.sys_errno == ENOMEM
          ? fmt::format("{} is out of memory: {}", node, error.message)
      : error.sys_errno == EAGAIN
          ? fmt::format("{} may have too many processes (ulimit -u): {}", node,
                        error.message)
          : error.message});
}

void GuestTarget::RunStep(std::function<Status()> step,
                          std::function<void()> then) {
  auto check = [this, then = std::move(then)](const Status& status) {
    status ? then() : Fail(status.error());
  };
  if (has_shared_memory_) {
    check(step());  // the memory's other users act on the guest at any time
  } else {
    process_.fiber.Run(std::move(step), std::move(check));
  }
}

// ---- admission --------------------------------------------------------------

void GuestTarget::Begin(const wire::AskDetails& details) {
  const Clock& clock = process_.context.clock;
  details_ = details;
  if (const Nanos lead =
          GuestRealtime::LeadOver(nanoseconds(details.realtime_ns()), clock);
      std::chrono::abs(lead) > GuestRealtime::kMaxDifference) {
    spdlog::warn(
        "{}: this node's clock differs by {:.1f} s from that of {}, so each "
        "reading of it is forwarded",
        process_.name, InSeconds(lead), details.home());
    details_->set_home_clock(true);
  }
  shift_ = {nanoseconds(details.monotonic_ns()) - clock.Monotonic(),
            nanoseconds(details.boot_ns()) - clock.Boot()};
}

void GuestTarget::End() {
  details_.reset();
  directory_probe_.reset();
  first_.reset();
}

void GuestTarget::Check(const migration::Ask& ask) {
  const RemoteContext& context = process_.context;
  auto passed = process_.Pass("guest.asked");
  auto refused = passed ? ReasonToRefuse(ask, *details_, context.policy)
                        : std::optional(passed.error().message);
  if (refused) {
    spdlog::info("{}: refused: {}", process_.name, *refused);
    hooks_.tell(migration::Rejected{*refused});
    return;
  }
  FileQuestion question;
  if (details_->directories().empty() ||
      !question.ParseFromString(details_->directories())) {
    Admit();
    return;
  }
  directory_probe_.emplace(process_.context.loop);
  using Found = std::pair<SharedDirectories, FileAnswer>;
  directory_probe_->Run<Found>(
      [question, policy = context.policy] {
        const auto answer = AnswerFileQuestion(question, kDirectoriesLimit)
                                .value_or(FileAnswer());
        auto directories = FindDirectories(question, answer, kDirectoriesLimit);
        if (policy.exports_files && question.mount_point().starts_with('/')) {
          std::ranges::copy(
              InspectLocalFileSystems(question.mount_point(), policy.node,
                                      kDirectoriesLimit, question),
              std::back_inserter(directories));
        }
        return Found(std::move(directories), answer);
      },
      [this, question](const Found& found) {
        process_.context.directories = found.first;
        ReportRefusedDirectories(process_, question, found.second);
        Admit();
      });
}

void GuestTarget::Admit() {
  // Check the local copies of the files while the process still runs at home.
  auto compare = [this] {
    for (const auto& file : details_->files()) {
      process_.CompareWithLocalCopy(file);
    }
    return Status();
  };
  RunStep(compare, [this] {
    (void)process_.Pass("guest.accepting");
    hooks_.tell(migration::Admitted{"bulk"});
    later_.Call([this] { PrepareSandbox(); });
  });
}

// Runs while home freezes the process. After a failure, the attempt is repeated
// and the error reported when the sandbox is needed.
void GuestTarget::PrepareSandbox() {
  if (details_ && !process_.guest) {
    (void)process_.context.sandbox.Get();
  }
}

// ---- the image and its memory -----------------------------------------------

void GuestTarget::Receive() {
  if (process_.memory->IsBroken()) {
    Fail(Error{ErrorCode::kGone, "the connection for memory transfer is lost",
               0});
    return;
  }
  process_.memory->WhenGood([this] { ReadImage(std::nullopt); });
}

// On failure, all pages are sent with the final image.
void GuestTarget::MakeStagingArea(const memory::PreCopy& pre_copy) {
  hooks_.make_guest(*details_);
  process_.home_pid = Raw(pre_copy.pid);
  if (auto made = process_.guest->MakeStagingArea(pre_copy, shift_); !made) {
    spdlog::info("{}: {}", process_.name, made.error().message);
    process_.guest.reset();
  }
  ReadImage(pre_copy.staging);
}

void GuestTarget::ReadImage(const std::optional<StagingArea>& pre_copy) {
  auto arrived = std::make_shared<Arrived>();
  const auto into =
      process_.guest ? std::optional(process_.guest->pid()) : std::nullopt;
  process_.memory->Run(
      [arrived, pre_copy, into,
       directories = process_.context.directories](proto::BulkStream& bulk) {
        if (!pre_copy) {
          arrived->first = migration::ReadFirstRecord(bulk);
        } else if (auto image = migration::ReadPreCopiedImage(
                       bulk, *pre_copy, into, arrived->staged)) {
          arrived->first = migration::FirstRecord(*std::move(image));
        } else {
          arrived->first = std::unexpected(image.error());
        }
        if (arrived->first &&
            std::holds_alternative<CapturedProcess>(*arrived->first)) {
          arrived->opened = OpenAllLocally(
              directories,
              std::get<CapturedProcess>(*arrived->first).image.shared_files);
        }
      },
      [this, arrived] { OnImage(std::move(*arrived)); });
}

Status GuestTarget::PrepareFiles(const CapturedProcess& image,
                                 migration::Destination& destination) {
  filling_.clear();
  served_code_.reset();
  for (const auto& file : image.image.files) {
    std::vector<MemoryRun> needed;
    bool is_locked = false;
    for (const auto& area : image.image.areas) {
      if (area.file == file.id && area.vma.offset < file.size) {
        is_locked |= area.vma.Has(kVmaLocked);
        needed.push_back(
            {area.vma.offset,
             std::min(area.vma.size(), file.size - area.vma.offset)});
      }
    }
    SSI_ASSIGN(bool there, process_.context.files.Prepare(file, needed));
    // The event loop would wait in mlock until all its pages have come.
    if (is_locked && process_.context.files.IsServed(file)) {
      return ssi::Fail(ErrorCode::kUnsupported,
                       "it has locked its mapping of {}, which this node lacks",
                       file.path);
    }
    if (!process_.context.files.home().Connected() &&
        process_.context.files.IsServed(file)) {
      served_code_ = std::make_shared<const std::uint32_t>(file.version);
    }
    if (!there) {
      destination.wanted.push_back(file.id);
      filling_.emplace_back(file, needed);
    }
  }
  return {};
}

// The source's clocks at the freeze give a second lower bound for the offset.
// The larger bound had less latency and is more accurate.
void GuestTarget::RefineClockOffsets(const ClockFloor& frozen) {
  const Clock& clock = process_.context.clock;
  shift_.monotonic =
      std::max(shift_.monotonic, frozen.monotonic - clock.Monotonic());
  shift_.boot = std::max(shift_.boot, frozen.boot - clock.Boot());
}

Status GuestTarget::Build(const CapturedProcess& image) {
  RefineClockOffsets(image.image.clock_floor);
  SSI_TRY(process_.guest->Build(image, shift_, std::move(opened_), staged_));
  return process_.Pass("guest.contents");
}

void GuestTarget::OnImage(Arrived arrived) {
  opened_ = std::move(arrived.opened);
  staged_ = std::move(arrived.staged);
  const Status passed = process_.Pass("guest.image");
  if (!arrived.first || !passed) {
    Fail(arrived.first ? passed.error() : arrived.first.error());
    return;
  }
  first_ =
      std::make_shared<const migration::FirstRecord>(*std::move(arrived.first));
  // The pids may still be in use if the process left this node a moment ago.
  process_.context.sandbox.WhenFree(
      TidsOf(*first_), [this, weak = std::weak_ptr(first_)] {
        if (const auto first = weak.lock()) {
          first_.reset();
          const auto* pre_copy = std::get_if<memory::PreCopy>(&*first);
          pre_copy != nullptr
              ? MakeStagingArea(*pre_copy)
              : MakeGuest({first, &std::get<CapturedProcess>(*first)});
        }
      });
}

void GuestTarget::MakeGuest(
    const std::shared_ptr<const CapturedProcess>& image) {
  if (!process_.guest) {
    hooks_.make_guest(*details_);
  }
  process_.home_pid = Raw(image->image.pid);
  has_shared_memory_ =
      std::ranges::any_of(image->image.files, &MappedFile::at_home);
  // Not part of the step: files can be evicted until the guest has pinned them.
  migration::Destination destination;
  if (auto status = PrepareFiles(*image, destination); !status) {
    Fail(status.error());
    return;
  }
  RunStep([this, image] { return Build(*image); },
          [this, image, destination] { ReadContents(*image, destination); });
}

void GuestTarget::ReadContents(const CapturedProcess& image,
                               migration::Destination destination) {
  destination.process = process_.guest->pid();
  std::map<std::uint32_t, int> descriptors;
  for (const auto& [file, needed] : filling_) {
    descriptors[file.id] = process_.context.files.Find(file)->get();
  }
  destination.write_file = [descriptors](std::uint32_t id, std::uint64_t offset,
                                         std::span<const std::byte> data) {
    return LocalFiles::WriteAt(descriptors.at(id), offset, data);
  };
  auto checksum = std::make_shared<Result<migration::Checksum>>();
  process_.memory->Run(
      [checksum, contents = image.memory.contents,
       destination = std::move(destination)](proto::BulkStream& bulk) {
        const auto read = migration::ReadContents(bulk, contents, destination);
        *checksum = read ? Result<migration::Checksum>(read->checksum)
                         : std::unexpected(read.error());
      },
      [this, checksum] { OnContents(*checksum); });
}

void GuestTarget::OnContents(const Result<migration::Checksum>& checksum) {
  if (!checksum) {
    Fail(checksum.error());
    return;
  }
  for (const auto& [file, needed] : filling_) {
    process_.context.files.Filled(file, needed);
  }
  filling_.clear();
  checksum_ = *checksum;
  if (!served_code_) {
    hooks_.tell(migration::ImageArrived{});
    return;
  }
  process_.context.files.home().WhenReachable(
      *served_code_, [this, wanted = std::weak_ptr(served_code_)] {
        if (!wanted.expired()) {
          hooks_.tell(migration::ImageArrived{});
        }
      });
}

// ---- the last steps ---------------------------------------------------------

void GuestTarget::Rebuild() {
  RunStep(
      [this]() -> Status {
        SSI_TRY(process_.guest->Finish());
        return process_.Pass("guest.rebuilt");
      },
      [this] { hooks_.tell(migration::Rebuilt{checksum_}); });
}

void GuestTarget::StartProcess() {
  (void)process_.Pass("guest.starting");
  auto wait = [this] {
    process_.guest->AwaitClocks();
    return Status();
  };
  RunStep(wait, [this] {
    process_.guest->Start();
    spdlog::info("{}: process {} of {} runs here ({})", process_.name,
                 process_.home_pid, process_.home_node, process_.command);
    (void)process_.Pass("guest.started");
    hooks_.tell(migration::Started{});
    hooks_.runs();
  });
}

void GuestTarget::Discard(const std::string& reason) {
  spdlog::info("{}: arrival aborted: {}", process_.name, reason);
  served_code_.reset();
  hooks_.drop_guest();
}

}  // namespace ssi
