// conda-forge's RocksDB calls an overload that is missing from the older Snappy in librocksdb-sys.
// Delete this file once that Snappy declares Compress(Source*, Sink*) without a third parameter.
#include <cstddef>

namespace snappy {
class Source;
class Sink;
struct CompressionOptions {
  int level = 1;
};

std::size_t Compress(Source* reader, Sink* writer, CompressionOptions options);
std::size_t Compress(Source* reader, Sink* writer) { return Compress(reader, writer, CompressionOptions{}); }
}  // namespace snappy
