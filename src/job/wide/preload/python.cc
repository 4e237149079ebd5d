#include "job/wide/preload/python.h"

#include "job/wide/preload/settings.h"

// NOLINTBEGIN(readability-identifier-naming): CPython's names
#pragma GCC visibility push(default)
extern "C" {
[[gnu::weak]] int Py_IsInitialized();
[[gnu::weak]] int PyGILState_Check();
[[gnu::weak]] void* PyEval_GetFrame();
[[gnu::weak]] void* PyObject_GetAttrString(void* object, const char* name);
[[gnu::weak]] void* PyDict_GetItemString(void* dictionary, const char* key);
[[gnu::weak]] const char* PyUnicode_AsUTF8(void* text);
[[gnu::weak]] void* PyErr_Occurred();
[[gnu::weak]] void PyErr_Clear();
[[gnu::weak]] void Py_DecRef(void* object);
}
#pragma GCC visibility pop
// NOLINTEND(readability-identifier-naming)

namespace ssi::wide {

namespace {

// The running frames keep the result alive.
void* BorrowAttribute(void* frame, const char* name) {
  void* value =
      frame == nullptr ? nullptr : PyObject_GetAttrString(frame, name);
  Py_DecRef(value);
  return value;
}

// Iterates over the modules of the running functions, innermost first.
class Callers {
 public:
  Callers() {
    // Python 2 lacks PyGILState_Check.
    if (PyGILState_Check != nullptr && Py_IsInitialized() != 0 &&
        PyGILState_Check() != 0 && PyErr_Occurred() == nullptr) {
      frame_ = PyEval_GetFrame();
    }
  }

  // Returns "" at the end.
  std::string_view Next() {
    if (frame_ == nullptr) {
      return "";
    }
    void* globals = BorrowAttribute(frame_, "f_globals");
    void* name = globals == nullptr ? nullptr
                                    : PyDict_GetItemString(globals, "__name__");
    const char* text = name == nullptr ? nullptr : PyUnicode_AsUTF8(name);
    frame_ = text == nullptr ? nullptr : BorrowAttribute(frame_, "f_back");
    PyErr_Clear();
    return text == nullptr ? "" : text;
  }

 private:
  void* frame_ = nullptr;
};

bool IsProcessPool(std::string_view module) {
  return IsAnyOf(module, {"multiprocessing.pool", "concurrent.futures.process",
                          "joblib._parallel_backends"});
}

// Skips the modules that only pass a request on.
std::string_view Requester(Callers& callers) {
  std::string_view module = callers.Next();
  while (!IsProcessPool(module) &&
         (module == "os" ||
          StartsWithAnyOf(module, {"multiprocessing.", "joblib."}))) {
    module = callers.Next();
  }
  return module;
}

}  // namespace

const void* PythonInterpreter() {
  return reinterpret_cast<const void*>(Py_IsInitialized);
}

unsigned CpusForPython() {
  Callers callers;
  const std::string_view module = Requester(callers);
  // ThreadPool calls the constructor of Pool, in the same module.
  const bool is_for_threads =
      StartsWithAnyOf(module, {"concurrent.futures.thread", "scipy.",
                               "numexpr.", "blosc"}) ||
      (module == "multiprocessing.pool" && callers.Next() == module);
  const bool is_nested =
      settings.role == Role::kWorker && IsProcessPool(module);
  return is_for_threads || is_nested ? settings.cpus : settings.Tasks();
}

bool IsInPythonPool() {
  Callers callers;
  return callers.Next() == "multiprocessing.popen_fork" &&
         IsProcessPool(Requester(callers));
}

}  // namespace ssi::wide
