/** APIs that are only available in Node.js. */
export { fileStorage } from "./storage/file.js";
