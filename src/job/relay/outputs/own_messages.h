// Recognizes ssirun's messages in an output file (2>&1). Several processes
// print them, also after the relay's death, so their positions cannot be
// recorded.
#ifndef SSI_JOB_RELAY_OUTPUTS_OWN_MESSAGES_H_
#define SSI_JOB_RELAY_OUTPUTS_OWN_MESSAGES_H_

#include <string>
#include <string_view>

namespace ssi {

// Only the first line of a message has a prefix, so the text of the most recent
// longer ones is kept in `directory`. One that cannot be kept will count as
// another program's output.
void RememberMessage(const std::string& directory, std::string_view message);
// Each message ends with a NUL.
std::string RememberedMessages(const std::string& directory);

// Whether `text` consists of whole messages. Pure.
bool IsOnlyMessages(std::string_view text, std::string_view remembered);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_OUTPUTS_OWN_MESSAGES_H_
