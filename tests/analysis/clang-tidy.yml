# The checks of clang-tidy for new C files. Disabled, and why:
#   easily-swappable-parameters   reports any two adjacent parameters of a type
#   implicit-widening-of-...      reports constants such as 64 * 1024
#   narrowing-conversions         the compiler's -Wconversion covers it
#   DeprecatedOrUnsafeBuffer...   asks for C11 Annex K, which glibc lacks
#   cert-err33-c                  reports every unchecked printf; the list of
#                                 bugprone-unused-return-value replaces it
#   cert-dcl37-c, cert-dcl51-cpp  aliases of bugprone-reserved-identifier
Checks: >
  -*,
  bugprone-*,
  cert-*,
  clang-analyzer-*,
  misc-misplaced-const,
  misc-redundant-expression,
  performance-type-promotion-in-math-fn,
  readability-duplicate-include,
  readability-misleading-indentation,
  readability-misplaced-array-index,
  readability-redundant-control-flow,
  -bugprone-easily-swappable-parameters,
  -bugprone-implicit-widening-of-multiplication-result,
  -bugprone-narrowing-conversions,
  -clang-analyzer-security.insecureAPI.DeprecatedOrUnsafeBufferHandling,
  -cert-err33-c,
  -cert-dcl37-c,
  -cert-dcl51-cpp
CheckOptions:
  - key: bugprone-unused-return-value.CheckedFunctions
    value: "::calloc;::fdatasync;::fread;::fseek;::fsync;::ftruncate;::malloc;\
      ::mkdir;::posix_fallocate;::pread;::pwrite;::read;::realloc;::rename;\
      ::renameat;::strdup;::write"
