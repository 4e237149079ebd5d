// Tells from the stack of CPython who asks for the number of CPUs, or forks. It
// sizes pools of processes and of threads by the same call.
#ifndef SSI_JOB_WIDE_PRELOAD_PYTHON_H_
#define SSI_JOB_WIDE_PRELOAD_PYTHON_H_

namespace ssi::wide {

// Returns an address in the interpreter; null if this program is not Python.
const void* PythonInterpreter();

// These may be called only on behalf of the interpreter itself.
unsigned CpusForPython();
bool IsInPythonPool();

}  // namespace ssi::wide

#endif  // SSI_JOB_WIDE_PRELOAD_PYTHON_H_
