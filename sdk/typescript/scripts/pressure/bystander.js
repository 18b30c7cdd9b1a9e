/** Sends until it receives a message. It runs in a worker, so that its times do not include the event loop of the reconnecting devices. */
import { parentPort, workerData } from "node:worker_threads";
import { senders } from "./clients.js";
import { openLoop } from "./load.js";

const SENDS_PER_SECOND = 10;

const devices = await senders(workerData, "bystander", workerData.servers.length);
let isOver = false;
parentPort.once("message", () => (isOver = true));
parentPort.postMessage("sending");
parentPort.postMessage(await openLoop(devices, SENDS_PER_SECOND, () => isOver));
