// All that shows, plays, records and prepares files. The first message with files loads it.

export { fileSentence } from "./format.js";
export { openAttachMenu } from "./attach-menu.js";
export { BehindUpload } from "./behind-upload.js";
export { choose, collect, giveBack, whenReady } from "./chosen.js";
export { Files, Small } from "./files.js";
export { record, Recorder } from "./recorder.js";
export { saveAll } from "./save.js";
export { SubmittedMessages, Tray } from "./tray.js";
