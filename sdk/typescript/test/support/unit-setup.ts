// Raises the default timeout of `vi.waitFor`. One second is too short on a busy machine, and Vitest has no setting for it.

import { vi } from "vitest";

const TIMEOUT_MS = 15_000;
const { waitFor } = vi;

// `waitFor` advances fake timers while it polls, so a longer timeout would weaken the tests that use them.
vi.waitFor = (check, options) => waitFor(check, options ?? (vi.isFakeTimers() ? {} : TIMEOUT_MS));
