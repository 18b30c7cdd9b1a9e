// Debian 12's libstdc++.a calls arc4random, which glibc has only since 2.36. With this definition, the binary runs on glibc 2.34.

#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

__attribute__((visibility("hidden"))) uint32_t arc4random(void) {
  uint32_t value;
  if (getentropy(&value, sizeof value) != 0) abort();
  return value;
}
