// The GPUs that a node may use. Batch systems list them in variables, by number
// or by UUID.
#ifndef SSI_BASE_GPUS_H_
#define SSI_BASE_GPUS_H_

#include <array>
#include <string>
#include <vector>

namespace ssi {

inline constexpr std::array kGpuVariables = {
    "CUDA_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES",
    "ZE_AFFINITY_MASK", "GPU_DEVICE_ORDINAL"};

// Returns the entries in the value of such a variable. Pure.
std::vector<std::string> ParseGpuList(const std::string& list);

// Counts the entries in this process's variables. Outside of an allocation, the
// default is all NVIDIA devices.
unsigned CountGpus();

bool HasAmdGpus();

}  // namespace ssi

#endif  // SSI_BASE_GPUS_H_
