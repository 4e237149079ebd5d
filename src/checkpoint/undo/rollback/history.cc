#include "checkpoint/undo/rollback/history.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cstring>
#include <filesystem>

#include "base/path_names.h"

namespace ssi::undo {

namespace {

using ContentPhase = ContentHistory::Phase;

// The device number of a network file system differs between machines.
std::pair<std::uint64_t, std::uint64_t> InodeOf(const FileInfo& info) {
  return {info.is_on_network() ? 0 : info.device(), info.inode()};
}

void Name(Entry& entry, Node* node) {
  entry.last = node;
  if (node != nullptr && !std::ranges::contains(node->entries, &entry)) {
    node->entries.push_back(&entry);
    entry.nodes.push_back(node);
  }
}

void ChangeByJob(Entry& entry, Node* node) {
  entry.use = std::max(entry.use, Entry::Use::kChanged);
  Name(entry, node);
}

// The entry turns out to name `node`, although the job has not put it there.
void Discover(Entry& entry, Node* node) {
  if (entry.last == node) {
    return;
  }
  const bool loses_changes = entry.original != nullptr
                                 ? entry.use != Entry::Use::kUnchanged ||
                                       entry.original->contents.IsChanged()
                                 : entry.last != nullptr && node != nullptr &&
                                       !S_ISDIR(node->info.mode());
  if (node != nullptr && node->origin == Node::Origin::kCreated) {
    ChangeByJob(entry, node);
  } else if (!loses_changes) {
    entry.original = node;
  } else if (node != nullptr || entry.last == entry.original) {
    entry.use = Entry::Use::kContested;
  }
  Name(entry, node);
}

void Settle(ContentHistory& contents, const FileInfo& info) {
  if (std::exchange(contents.phase, ContentPhase::kSettled) !=
      ContentPhase::kSettled) {
    contents.append_base = info.size();
  }
  contents.version = info;
}

// The log does not say whether the job has written to an extensible output. Its
// next known version does.
void ResolveExtension(Node& node, const FileInfo& info) {
  if (const auto before = std::exchange(node.if_unextended, std::nullopt);
      before && before->version && before->version->size() == info.size() &&
      before->version->modified_at() == info.modified_at()) {
    node.contents = *before;
  }
}

// Until the job itself changes the file, others' changes are simply its new
// past.
void OnForeignChange(Node& node, const FileInfo& info) {
  const bool was_unaffected = !node.open_flags ||
                              (*node.open_flags & O_APPEND) != 0 ||
                              (node.is_locked && !node.held_lock);
  if (node.origin == Node::Origin::kFound && !node.contents.IsChanged() &&
      was_unaffected) {
    node.info.set_size(info.size());
    node.info.set_modified_at(info.modified_at());
    node.info.clear_digest();
    node.pieces.clear();
    node.checksums.Clear();
    node.has_foreign_past = true;
    node.contents.append_base = info.size();
  } else {
    node.contents.has_foreign_changes = true;
  }
  node.contents.version = info;
}

// Between two segments, a restart may have truncated the job's output.
void OnFoundAgain(Node& node, const FileInfo& info) {
  ResolveExtension(node, info);
  ContentHistory& contents = node.contents;
  const bool was_cut =
      std::erase_if(contents.appended, [&info](const SampledExtent& one) {
        return one.extent.offset >= info.size();
      }) > 0;
  if (!was_cut && contents.phase == ContentPhase::kSettled &&
      contents.version && !HasVersion("", info, *contents.version)) {
    OnForeignChange(node, info);
  }
  node.open_flags.reset();
  Settle(contents, info);
}

Status OnAppend(ContentHistory& contents, const std::string& data) {
  AppendRun run;
  if (data.size() != sizeof run) {
    return Fail(ErrorCode::kInvalid, "an append record has {} bytes",
                data.size());
  }
  std::memcpy(&run, data.data(), sizeof run);
  if (run.done.extent.length > 0) {
    contents.appended.push_back(run.done);
  }
  contents.unconfirmed = run.next;
  contents.version.reset();
  return {};
}

void OnAttribute(Node& node, const Record& record) {
  if (record.kind() == Record::TIME && node.contents.version) {
    node.contents.version->clear_modified_at();
  }
  if (!node.attributes.insert(record.kind()).second) {
    return;
  }
  if (record.kind() == Record::MODE) {
    node.info.set_mode(record.info().mode());
    node.info.set_owner(record.info().owner());
    node.info.set_group(record.info().group());
  }
  if (record.kind() == Record::XATTRS) {
    node.xattrs = XattrsIn(record.xattrs());
  }
}

}  // namespace

bool Node::HasAllContents() const {
  Extents extents;
  std::ranges::transform(pieces, std::back_inserter(extents),
                         &SavedPiece::extent);
  return loss.empty() && Covers(extents, 0, info.size());
}

History::History() {
  AddNode(Node::Origin::kPassed);
}

Epoch& History::BeginEpoch(Epoch epoch) {
  files_.clear();
  logs_.insert_range(epoch.segment.start.logs());
  caches_.insert_range(epoch.segment.start.caches());
  return epochs_.emplace_back(std::move(epoch));
}

bool History::IsInCache(const std::string& path) const {
  return std::ranges::any_of(caches_, std::bind_front(IsInOrBelow, path));
}

Node& History::AddNode(Node::Origin origin) {
  Node& node = nodes_.emplace_back();
  node.id = nodes_.size() - 1;
  node.origin = origin;
  node.info.set_mode(origin == Node::Origin::kPassed ? S_IFDIR : 0);
  return node;
}

Entry& History::ChildOf(Node& directory, const std::string& name) {
  Entry*& child = directory.children[name];
  if (child == nullptr) {
    child = &entries_.emplace_back(Entry{&directory, name});
  }
  return *child;
}

Entry& History::EntryAt(const std::string& path) {
  const std::filesystem::path parts(path);
  Node* directory = &nodes_.front();
  for (const auto& name : parts.parent_path().relative_path()) {
    Entry& entry = ChildOf(*directory, name);
    if (entry.last == nullptr) {
      Discover(entry, &AddNode(Node::Origin::kPassed));
    }
    directory = entry.last;
  }
  return ChildOf(*directory, parts.filename());
}

Node* History::NodeOf(std::uint64_t file) {
  if (epochs_.back().segment.start.undoing_from() != 0) {
    return file < nodes_.size() ? &nodes_[file] : nullptr;
  }
  const auto found = files_.find(file);
  return found == files_.end() ? nullptr : found->second;
}

void History::Bind(std::uint64_t file, Node& node) {
  files_[file] = &node;
  node.epoch = &epochs_.back();
  node.id_in_epoch = file;
}

void History::Identify(Node& node, const FileInfo& info) {
  if (node.inodes.empty()) {
    node.info = info;
  }
  node.inodes.push_back(info);
  by_inode_[InodeOf(info)] = &node;
}

void History::OnFound(const Record& record) {
  const FileInfo& info = record.info();
  Entry& entry = EntryAt(record.path());
  Node* node = NodeOf(record.file());
  if (node == nullptr) {
    const auto is_it = [&info](const Node* one) {
      return one != nullptr && one->links > 0 && !one->inodes.empty() &&
             IsSameInode(one->inodes.back(), info);
    };
    Node* linked = by_inode_[InodeOf(info)];
    const bool is_renewed =
        entry.last != nullptr &&
        ((entry.last->info.mode() ^ info.mode()) & S_IFMT) == 0 &&
        (S_ISDIR(info.mode()) || record.kind() == Record::RENEWED);
    node = is_renewed || is_it(entry.last) ? entry.last
           : is_it(linked) && std::max(linked->info.links(), info.links()) > 1
               ? linked
               : &AddNode(Node::Origin::kFound);
    node->origin = std::max(node->origin, Node::Origin::kFound);
    if (node->inodes.empty()) {
      node->contents.append_base = info.size();
      node->xattrs = XattrsIn(record.xattrs());
    }
    if (S_ISREG(info.mode())) {
      OnFoundAgain(*node, info);
    }
    Identify(*node, info);
    Bind(record.file(), *node);
  }
  node->links = info.links();
  node->was_renewed |= record.kind() == Record::RENEWED;
  Discover(entry, node);
}

void History::OnCreate(const Record& record) {
  Entry& entry = EntryAt(record.path());
  Discover(entry, nullptr);
  // A directory that is removed and made again is treated as one, since other
  // programs may put files into the new one.
  const bool is_revived =
      S_ISDIR(record.info().mode()) && entry.original != nullptr &&
      S_ISDIR(entry.original->info.mode()) && entry.original->links == 0;
  Node& node = is_revived ? *entry.original : AddNode(Node::Origin::kCreated);
  node.links = 1;
  if (is_revived) {
    node.attributes.insert(Record::MODE);
  } else if ((record.flags() & O_APPEND) == 0) {
    node.contents = {.phase = ContentPhase::kExposed, .is_rewritten = true};
  }
  if (record.has_info()) {
    Identify(node, record.info());
  }
  Bind(record.file(), node);
  ChangeByJob(entry, &node);
}

Status History::Apply(const Record& record, std::uint64_t position,
                      bool has_succeeded) {
  switch (record.kind()) {
    case Record::FOUND:
    case Record::RENEWED:
      OnFound(record);
      return {};
    case Record::CREATE:
      OnCreate(record);
      return {};
    case Record::BURST:
      epochs_.back().bursts.insert(record.file());
      return {};
    case Record::CALM:
      epochs_.back().bursts.clear();
      return {};
    case Record::FOREIGN:
      epochs_.back().bursts.erase(record.file());
      break;
    case Record::UNOBSERVED:
      unobserved_.insert(record.data());
      return {};
    case Record::CONNECTED:
      has_connected_ = true;
      return {};
    case Record::SUBMITTED:
      submissions_.insert(record.data());
      return {};
    case Record::SUCCEEDED:
      return {};
    default:
      break;
  }
  Node* node = NodeOf(record.file());
  if (node == nullptr) {
    return Fail(ErrorCode::kInvalid, "a record names the unknown file {}",
                record.file());
  }
  return record.kind() <= Record::EXCHANGE || record.kind() == Record::PARK
             ? ApplyToNames(record, *node, has_succeeded)
             : ApplyToFile(record, *node, position);
}

Status History::ApplyToNames(const Record& record, Node& node,
                             bool has_succeeded) {
  if (record.kind() == Record::PARK) {
    Node* directory = NodeOf(record.directory());
    if (directory == nullptr) {
      return Fail(ErrorCode::kInvalid, "a record names an unknown directory");
    }
    Entry& entry = ChildOf(*directory, record.path());
    entry.use = Entry::Use::kTemporary;
    Name(entry, &node);
    return {};
  }
  Entry& entry = EntryAt(record.path());
  if (record.kind() == Record::LINK) {
    Discover(entry, nullptr);
    ChangeByJob(entry, &node);
    ++node.links;
    return {};
  }
  Discover(entry, &node);
  if (record.kind() == Record::REMOVE) {
    ChangeByJob(entry, nullptr);
    node.links = record.info().links() - (has_succeeded ? 1 : 0);
    node.was_removed = true;
    return {};
  }
  Entry& target = EntryAt(record.new_path());
  if (record.kind() == Record::RENAME) {
    Discover(target, nullptr);
  }
  ChangeByJob(entry, target.last);
  ChangeByJob(target, &node);
  return {};
}

Status History::ApplyToFile(const Record& record, Node& node,
                            std::uint64_t position) {
  const Epoch* epoch = &epochs_.back();
  const auto side_file = [&]() -> SavedPiece {
    return {epoch,         {0, record.info().size()},
            position,      epoch->segment.directory + "/" + record.path(),
            record.info(), record.checksums()};
  };
  switch (record.kind()) {
    case Record::DATA:
      node.pieces.push_back(
          {epoch, {record.offset(), record.length()}, position});
      return {};
    case Record::COPY:
      if (!node.HasAllContents() &&
          (record.flags() != 0 || !epoch->may_have_crashed)) {
        node.pieces.push_back(side_file());
      }
      return {};
    case Record::APPEND:
    case Record::TRUNCATE:
    case Record::WRITING:
      return record.flags() == 0 || epoch->may_have_crashed
                 ? ApplyToUse(record, node)
                 : Status();
    case Record::CHECKSUMS:
      if (!node.if_unextended.value_or(node.contents).IsChanged() &&
          record.checksums().length() == node.info.size()) {
        node.checksums = record.checksums();
      }
      return {};
    case Record::KEEP:
      node.kept = side_file();
      return {};
    case Record::LOST:
      node.loss = node.HasAllContents() ? "" : record.data();
      return {};
    case Record::MODE:
    case Record::TIME:
    case Record::XATTRS:
      OnAttribute(node, record);
      return {};
    case Record::RESTORED:
      Identify(node, record.info());
      node.if_unextended.reset();
      node.contents = {.version = record.info(),
                       .append_base = record.info().size()};
      node.links = record.info().links();
      node.was_restored = true;
      node.attributes.insert(Record::MODE);
      return {};
    default:
      return ApplyToUse(record, node);
  }
}

Status History::ApplyToUse(const Record& record, Node& node) {
  ContentHistory& contents = node.contents;
  switch (record.kind()) {
    case Record::OPENED:
      node.open_flags = record.flags();
      node.is_settled_since_open = false;
      node.first_open_flags = node.first_open_flags.value_or(record.flags());
      return {};
    case Record::EXPOSED:
    case Record::WRITING:
      node.if_unextended =
          record.kind() == Record::EXPOSED && record.flags() != 0
              ? std::optional(contents)
              : std::nullopt;
      contents = {.phase = record.kind() == Record::WRITING
                               ? ContentPhase::kWriting
                               : ContentPhase::kExposed,
                  .is_rewritten = true,
                  .has_foreign_changes = contents.has_foreign_changes};
      return {};
    case Record::CLOSED:
      node.open_flags.reset();
      [[fallthrough]];
    case Record::SETTLED:
      ResolveExtension(node, record.info());
      Settle(contents, record.info());
      node.is_settled_since_open = true;
      return {};

    case Record::APPEND:
      return OnAppend(contents, record.data());
    case Record::TRUNCATE:
      ResolveExtension(node, record.info());
      contents.truncated_from = record.info();
      contents.version.reset();
      return {};
    case Record::STREAM:
      node.is_stream = true;
      return {};
    case Record::LOCKED:
      node.is_locked = true;
      node.held_lock |= record.flags() != 0;
      return {};
    case Record::FOREIGN:
      OnForeignChange(node, record.info());
      return {};
    default:
      return Fail(ErrorCode::kInvalid, "a record is of the unknown kind {}",
                  static_cast<int>(record.kind()));
  }
}

void History::Finish(
    const std::function<const FileInfo*(const Node&)>& version_of) {
  for (Node& node : nodes_) {
    if (const FileInfo* now = node.if_unextended ? version_of(node) : nullptr) {
      ResolveExtension(node, *now);
    }
  }
}

std::string OriginalPath(const Entry& entry) {
  const auto& above = entry.directory->entries;
  return (above.empty() ? "" : OriginalPath(*above.front())) + "/" + entry.name;
}

}  // namespace ssi::undo
