import { filesChunk } from "../chunks.js";
import { useLazy } from "../shared/lazy.js";
import { replaceable } from "../shared/parts.js";

/** A message's files. With `small`, it is one picture beside a quote. */
export const Attachments = /* @__PURE__ */ replaceable("Attachments", function Attachments({ message, small }) {
  const loaded = useLazy(filesChunk);
  if (!loaded) return null;
  return small ? <loaded.Small message={message} /> : <loaded.Files message={message} />;
});
