/** What an import does for the bridge (docs/guides/operate/bridge.md). A destination without a bridge ignores all of it. */
import { Failures } from "../failures.ts";
import type { Copier } from "./copier.ts";
import type { ImportRun } from "./import-run.ts";
import { sourceOf } from "./kind.ts";
import { TRANSIT_KEYS } from "./transit-keys.ts";

/** Reserves the name of each transit key that did not arrive, so that no encryption creates another. Returns the failures. */
export async function reserveKeys(run: ImportRun, copier: Copier): Promise<ReadonlyMap<string, string>> {
  const failures = new Failures();
  for (const item of run.from.items.values()) {
    const isLeftOut =
      item.kind === TRANSIT_KEYS && item.selected && copier.results.get(item.path)?.state === "left out";
    if (!isLeftOut) continue;
    const path = `${item.path}/reservation`;
    const body = JSON.stringify({ imported_from: sourceOf(run, item) });
    await failures.attempt(path, () => run.target.call({ method: "PUT", path, body }, [404]));
  }
  return failures.reasons;
}

/** Has the destination end the learned credentials that the source has destroyed. Returns the problems by mount. */
export async function syncBridge({ from, target }: ImportRun): Promise<ReadonlyMap<string, string>> {
  const hasCredentials = [...from.items.values()].some(({ kind }) => kind.bridged === true || kind === TRANSIT_KEYS);
  // A token that imports only secrets need not know of the bridge.
  const accepted = hasCredentials ? [404] : [403, 404];
  const failures = new Failures();
  const path = "sys/bridge/sync";
  const response = await failures.attempt(path, () => target.call({ method: "PUT", path }, accepted));
  const problems = (response?.json?.data?.["problems"] ?? {}) as Readonly<Record<string, readonly string[]>>;
  const bridges = Object.entries(problems).filter(([, texts]) => texts.length > 0);
  return new Map([
    ...failures.reasons,
    ...bridges.map(([mount, texts]) => [`the bridge of ${mount}`, texts.join("; ")] as const),
  ]);
}
