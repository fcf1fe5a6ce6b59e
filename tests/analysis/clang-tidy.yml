# The checks of clang-tidy for new C files. Disabled, and why:
#   easily-swappable-parameters   reports any two adjacent parameters of a type
#   implicit-widening-of-...      reports constants such as 64 * 1024
#   narrowing-conversions         the compiler's -Wconversion covers it
#   DeprecatedOrUnsafeBuffer...   asks for C11 Annex K, which glibc lacks
#   cert-err33-c                  reports every unchecked printf; the list of
#                                 bugprone-unused-return-value replaces it
#   cert-dcl37-c, cert-dcl51-cpp  aliases of bugprone-reserved-identifier
#   assignment-in-if-condition,   report idioms of C, such as `n-- > 0 && a[n]`
#   inc-dec-in-conditions
#   casting-through-void          reports the casts that -Wcast-align demands
#   multi-level-implicit-...      reports free() of an array of pointers
#   cert-int09-c                  reports an enum that ends with a constant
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
  -bugprone-assignment-in-if-condition,
  -bugprone-casting-through-void,
  -bugprone-easily-swappable-parameters,
  -bugprone-implicit-widening-of-multiplication-result,
  -bugprone-inc-dec-in-conditions,
  -bugprone-multi-level-implicit-pointer-conversion,
  -bugprone-narrowing-conversions,
  -clang-analyzer-security.insecureAPI.DeprecatedOrUnsafeBufferHandling,
  -cert-err33-c,
  -cert-dcl37-c,
  -cert-dcl51-cpp,
  -cert-int09-c
CheckOptions:
  - key: bugprone-unused-return-value.CheckedFunctions
    value: "^::(calloc|fdatasync|fread|fseek|fsync|ftruncate|malloc|mkdir|\
      posix_fallocate|pread|pwrite|read|realloc|rename|renameat|strdup|\
      write)$"
  - key: bugprone-unused-return-value.AllowCastToVoid
    value: true
