// Adds the durations and failures of tests to the final report of .ci/test. The default export is a Vitest reporter.

import { appendFileSync } from "node:fs";
import { basename, join } from "node:path";

export function reportTime(file, name, milliseconds) {
  if (!process.env.RUN_DIRECTORY) return;
  const line = `${(milliseconds / 1000).toFixed(1)} ${basename(file)} ${name.replace(/[\s\p{C}]+/gu, " ")}\n`;
  appendFileSync(join(process.env.RUN_DIRECTORY, "times"), line);
}

function reportErrors(source, errors = []) {
  if (!process.env.RUN_DIRECTORY) return;
  const lines = errors.map(({ message }) => `${source}: ${String(message).split("\n")[0].slice(0, 300)}\n`);
  appendFileSync(join(process.env.RUN_DIRECTORY, "failures"), lines.join(""));
}

export default class Report {
  onTestCaseResult(test) {
    reportTime(test.module.moduleId, test.fullName, test.diagnostic()?.duration ?? 0);
    reportErrors(`${basename(test.module.moduleId)} ${test.fullName}`, test.result().errors);
  }

  onTestRunEnd(modules, unhandled) {
    for (const module of modules) reportErrors(basename(module.moduleId), module.errors());
    reportErrors("unhandled error", unhandled);
  }
}
