// Generated credentials for the benchmark of `leaks scan`. They were written without sight of the scanner's rules.
// Keep it so: a sample that is changed to suit a rule no longer measures anything.

import { keySamples } from "./sample-keys.ts";
import { settingSamples } from "./sample-settings.ts";
import { tokenSamples } from "./sample-tokens.ts";
import { type LeakSample, SampleValues } from "./sample-values.ts";

/** Returns files that hold one credential each. Every file has a folder of its own, so that it keeps its usual name. */
export function leakSamples(seed: number): readonly LeakSample[] {
  const values = new SampleValues(seed);
  return [...tokenSamples(values), ...keySamples(values), ...settingSamples(values)].map((sample, index) => ({
    ...sample,
    file: `${index}/${sample.file}`,
  }));
}
