// The time limits of the browser tests, in milliseconds. They are generous because the machine may be busy.

/** For one step, such as waiting for an element. */
export const WAIT_MS = 60_000;
/** For starting a cluster or a browser. */
export const START_MS = 120_000;
/** For one test. */
export const TEST_MS = 240_000;
/** For one file, including its setup and the end of its process. */
export const FILE_MS = 900_000;
