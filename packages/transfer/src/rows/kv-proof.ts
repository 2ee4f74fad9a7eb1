/**
 * Counts the secrets of each KV mount. Each was read back here and compared with the snapshot. A sample is also compared
 * with what the running source serves, which proves that its rows were read correctly.
 */
import { canonicalJson } from "@strongroom/json/exact";
import type { Outcome, Plan } from "../copy-secrets.ts";
import { type KvMount, kvPath, type Secret } from "../items.ts";
import type { PacedApi } from "../paced-api.ts";
import type { RowContext } from "./row-importer.ts";
import type { SnapshotSource } from "./snapshot-source.ts";

const SAMPLE_SIZE = 20;
const WHAT = "secrets";

export async function proveSecrets(
  { run, tally: tallyOf }: Pick<RowContext, "run" | "tally">,
  { source, plan, outcome }: { source: SnapshotSource; plan: Plan; outcome: Outcome },
): Promise<void> {
  const missing = new Set([...outcome.failed.keys(), ...outcome.different]);
  for (const { mount, names } of plan.mounts) {
    const tally = tallyOf(mount);
    const arrived = names.filter((name) => !missing.has(mount.path + name));
    tally.left(WHAT, "they failed or differ, as the report lists", names.length - arrived.length);
    const step = Math.ceil(arrived.length / SAMPLE_SIZE);
    for (const [index, name] of arrived.entries()) {
      const path = mount.path + name;
      const problem = source.unread.get(path) ?? source.unread.get(mount.path);
      if (problem !== undefined) {
        tally.gap(WHAT, path, `it came through the API, without deleted versions, because ${problem}`);
        continue;
      }
      const secret = !run.plans && index % step === 0 ? source.stored(mount, name) : undefined;
      const verdict = secret ? await tally.attempt(WHAT, path, () => compare(run.source, mount, secret)) : "unknown";
      if (verdict === "equal") tally.proven(WHAT);
      else if (verdict === "unknown") tally.copied(WHAT);
      else if (verdict === "different") tally.gap(WHAT, path, "the source serves another value than its snapshot has");
    }
  }
}

/** `unknown`: the secret has no version that can be read, or the token may not read it. */
async function compare(api: PacedApi, mount: KvMount, secret: Secret): Promise<"different" | "equal" | "unknown"> {
  const versions = "data" in secret ? [["", secret] as const] : Object.entries(secret.versions);
  const [version, newest] = versions.findLast(([, { data }]) => data !== undefined) ?? [];
  if (newest === undefined) return "unknown";
  const request = {
    method: "GET",
    path: kvPath(mount, "data", secret.name),
    query: version ? { version } : {},
  } as const;
  const { status, json } = await api.call(request, [403, 404]);
  if (status !== 200) return "unknown";
  // Vault stores numbers as they were written, and rounds them when it serves a version.
  const rounded = (value: unknown): string => canonicalJson(JSON.parse(JSON.stringify(value ?? null)));
  return rounded(mount.versioned ? json?.data?.["data"] : json?.data) === rounded(newest.data) ? "equal" : "different";
}
