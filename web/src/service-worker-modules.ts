// The modules that the build compiles and appends to `service-worker.js`.

import "./push/worker";
import "./share/worker";
