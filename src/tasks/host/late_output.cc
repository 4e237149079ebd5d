#include "tasks/host/late_output.h"

#include <unistd.h>

#include <array>
#include <vector>

#include "base/after.h"
#include "tasks/batch/spool.h"

namespace ssi::tasks {

void LateOutput::Add(std::uint32_t stream, UniqueFd pipe) {
  if (pipe.valid()) {
    Watch(sources_.insert(sources_.end(),
                          Source{stream, std::move(pipe), nullptr}));
  }
}

void LateOutput::Watch(std::list<Source>::iterator source) {
  source->watch =
      std::make_unique<ReadWatch>(loop_, source->pipe.get(), [this, source] {
        std::array<char, std::size_t{64} << 10> buffer{};
        const ssize_t size =
            home_.backlog() == 0
                ? ::read(source->pipe.get(), buffer.data(), buffer.size())
                : -1;
        if (size == 0) {
          sources_.erase(source);
          return;
        }
        if (size > 0) {
          ToHome message;
          message.mutable_output()->set_stream(source->stream);
          message.mutable_output()->set_data(buffer.data(),
                                             static_cast<std::size_t>(size));
          home_.Send(message);
        }
        // Home does not acknowledge this output, so its rate is limited.
        source->watch.reset();
        After(loop_, std::chrono::milliseconds(50),
              [this, source] { Watch(source); });
      });
}

void LateOutput::Detach() {
  std::vector<UniqueFd> pipes;
  for (Source& source : sources_) {
    source.watch.reset();
    pipes.push_back(std::move(source.pipe));
  }
  batch::DrainInBackground(pipes);
}

}  // namespace ssi::tasks
