// The single include point for Boost.Asio, for the few files that need more of
// it than base/loop.h exposes (such as proto/channel_core.h).
#ifndef SSI_BASE_ASIO_H_
#define SSI_BASE_ASIO_H_

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

namespace ssi {
namespace asio = boost::asio;
}  // namespace ssi

#endif  // SSI_BASE_ASIO_H_
