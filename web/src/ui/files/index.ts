// All that shows, plays, records and prepares files. The first message with files loads it.

import "./files.css";
import "./unsent";

export { fileSentence } from "../../i18n/files";
export { openAttachMenu } from "./attach-menu";
export { chosenIn, choose, collect, giveBack } from "./chosen";
export { Files, Small } from "./files";
export { openGallery } from "./gallery";
export { isRecordingIn, record, Recorder } from "./recorder";
export { saveAll } from "./save";
export { Tray } from "./tray";
