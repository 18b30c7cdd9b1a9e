/** The native blob store. React Native's `Blob` holds only an id, an offset and a size. */
import { Buffer } from "buffer";

const blobs = new Map();

export const bytesOf = ({ blobId, offset, size }) => blobs.get(blobId).slice(offset, offset + size);

export function store(bytes, blobId = `blob-${blobs.size}`) {
  blobs.set(blobId, bytes);
  return { blobId, offset: 0, size: bytes.length };
}

export const BlobModule = {
  createFromParts: (parts, id) =>
    store(Buffer.concat(parts.map(({ type, data }) => (type === "blob" ? bytesOf(data) : Buffer.from(data)))), id),
};

export const FileReaderModule = {
  readAsText: async (blob) => bytesOf(blob).toString(),
  readAsDataURL: async (blob) => `data:${blob.type || "application/octet-stream"};base64,${bytesOf(blob).toString("base64")}`,
};
