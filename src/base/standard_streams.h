// Protects a program that is started with standard input, output or error
// closed. Called from the main functions in bin/.
#ifndef SSI_BASE_STANDARD_STREAMS_H_
#define SSI_BASE_STANDARD_STREAMS_H_

namespace ssi {

// Opens /dev/null on each closed standard fd. Call it first in main: otherwise
// a file that is opened or received over a socket could get that fd and be used
// as the stream. The placeholders are close-on-exec, so an executed command
// finds the streams as the caller left them.
void HoldClosedStreams();

// Whether the stream `fd` was open when this program was started.
bool WasStreamOpen(int fd);

}  // namespace ssi

#endif  // SSI_BASE_STANDARD_STREAMS_H_
