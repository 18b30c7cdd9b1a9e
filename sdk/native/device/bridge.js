/** The event loop and the channel to Node.js. Messages leave through `print`, and arrive as calls that the host writes to the REPL. */
const pending = new Map();
const timers = new Set();
const microtasks = [];
let lastId = 0;

/** Calls a function in host/device.js. */
export function host(name, ...args) {
  return new Promise((resolve, reject) => {
    pending.set(++lastId, { resolve, reject });
    globalThis.print(`\n@${JSON.stringify({ id: lastId, name, args })}`);
  });
}

export const crash = (error) => void host("crash", String(error?.stack ?? error));
export const enqueue = (task) => void microtasks.push(task);
export const emit = (name, event) => globalThis.__rctDeviceEventEmitter.emit(name, event);

/** Runs a task, followed by its microtasks. */
function turn(task) {
  for (let next = task; next; next = microtasks.shift()) {
    try {
      next();
    } catch (error) {
      crash(error);
    }
  }
}

function startTimer(repeats, callback, delay = 0, ...args) {
  const id = ++lastId;
  const wait = () => host("sleep", delay).then(fire).catch(crash);
  const fire = () => {
    if (!timers.has(id)) return;
    if (repeats) wait();
    callback(...args);
  };
  timers.add(id);
  wait();
  return id;
}

const stopTimer = (id) => void timers.delete(id);

Object.assign(globalThis, {
  // Hermes 0.12 schedules promise jobs with this function.
  setImmediate: enqueue,
  setTimeout: (...args) => startTimer(false, ...args),
  setInterval: (...args) => startTimer(true, ...args),
  requestAnimationFrame: (callback) => startTimer(false, callback),
  clearTimeout: stopTimer,
  clearInterval: stopTimer,
  cancelAnimationFrame: stopTimer,
  bridge: {
    host,
    load: (source) => turn(() => (0, eval)(source)),
    emit: (name, event) => turn(() => emit(name, event)),
    settle(id, error, result) {
      const { resolve, reject } = pending.get(id);
      pending.delete(id);
      turn(() => (error === null ? resolve(result) : reject(new Error(error))));
    },
  },
});
globalThis.HermesInternal.enablePromiseRejectionTracker({ allRejections: true, onUnhandled: (_, error) => crash(error) });
