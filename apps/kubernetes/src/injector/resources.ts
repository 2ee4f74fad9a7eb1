/** The requests and limits of the agent's container. */
import { SetupError } from "../cluster/errors.ts";
import type { Annotations } from "./annotations.ts";

type Key = `${"requests" | "limits"}-${keyof typeof RESOURCE_NAMES}`;

/** The quantities for pods whose annotations name none. "" sets none. */
export type ResourceDefaults = Readonly<Partial<Record<Key, string | undefined>>>;

const RESOURCE_NAMES = { cpu: "cpu", mem: "memory", ephemeral: "ephemeral-storage" } as const;
/** The memory limit leaves room for the probe, which is a second process. */
const BUILT_IN: ResourceDefaults = {
  "requests-cpu": "25m",
  "requests-mem": "96Mi",
  "limits-cpu": "500m",
  "limits-mem": "256Mi",
};
const TIGHT_MEMORY_BYTES = 128 * 2 ** 20;
const QUANTITY = /^\+?(\d{1,19}(?:\.\d{0,19})?|\.\d{1,19})(?:([KMGTPE])i|([numkMGTPE])|[eE]([+-]?\d{1,2}))?$/;
const EXPECTED = "a quantity such as 250m or 64Mi";

/** Throws `SetupError`, which names the flag. */
export function checkResourceDefaults(defaults: ResourceDefaults = {}): void {
  for (const [key, text] of Object.entries(defaults)) {
    if (text && Number.isNaN(amountOf(text))) throw new SetupError(`-agent-${key} must be ${EXPECTED}`);
  }
}

/** An empty annotation removes the default. A default gives way, so that no request exceeds its limit. */
export function readResources(annotations: Annotations, defaults: ResourceDefaults = {}): object {
  const read = (key: Key): { readonly text: string | undefined; readonly rank: number } => {
    const checked = annotations.checked(`agent-${key}`, (text) => amountOf(text) >= 0, EXPECTED);
    if (annotations.raw(`agent-${key}`) !== undefined) return { text: checked, rank: 2 };
    return { text: (defaults[key] ?? BUILT_IN[key]) || undefined, rank: defaults[key] === undefined ? 0 : 1 };
  };
  const requests: Record<string, string | undefined> = {};
  const limits: Record<string, string | undefined> = {};
  for (const short of ["cpu", "mem", "ephemeral"] as const) {
    const [request, limit] = [read(`requests-${short}`), read(`limits-${short}`)];
    const isAbove = amountOf(request.text) > amountOf(limit.text);
    requests[RESOURCE_NAMES[short]] = isAbove && limit.rank > request.rank ? limit.text : request.text;
    limits[RESOURCE_NAMES[short]] = isAbove && request.rank > limit.rank ? request.text : limit.text;
  }
  const memory = amountOf(annotations.text("agent-limits-mem"));
  if (memory > 0 && memory <= TIGHT_MEMORY_BYTES) {
    annotations.warn("agent-limits-mem", "may be too low for the agent and its probe: give 256Mi");
  }
  return { requests, limits };
}

/** Returns NaN for a text that is not a quantity of Kubernetes. */
function amountOf(text = ""): number {
  const [, digits, binary, decimal, exponent = "0"] = QUANTITY.exec(text) ?? [];
  if (binary !== undefined) return Number(digits) * 1024 ** (1 + "KMGTPE".indexOf(binary));
  return Number(`${digits}e${decimal === undefined ? exponent : 3 * ("num kMGTPE".indexOf(decimal) - 3)}`);
}
