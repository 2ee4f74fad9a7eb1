/** Raises the counters that a restore has set back, so that no number gets a second meaning. */
import { type Failures, inventoryOf, type PacedApi, put, Selection } from "@strongroom/transfer";
import type { History } from "./history.ts";
import type { Task } from "./recorded-request.ts";

export interface Run {
  readonly api: PacedApi;
  readonly isPlan: boolean;
  readonly restoreTime: string;
  readonly failures: Failures;
}

/** Gives each transit key a version above those that clients have seen. */
export async function skipKeyVersions(
  { api, isPlan, restoreTime, failures }: Run,
  { keyVersions }: History,
): Promise<Task[]> {
  const tasks: Task[] = [];
  for (const [path, { version, time }] of keyVersions) {
    await failures.attempt(path, async () => {
      const key = (await api.call({ method: "GET", path }, [404])).json?.data ?? {};
      const latest = Number(key["latest_version"] ?? 0);
      const reused = Object.entries(key["keys"] ?? {})
        .filter(([number, shown]) => Number(number) <= version && createdMs(shown) > Date.parse(restoreTime))
        .map(([number]) => number);
      const lostRanges = (key["lost_versions"] ?? []) as readonly (readonly number[])[];
      const wasSkipped = lostRanges.some(([, last]) => last === version);
      if (latest >= version && reused.length === 0 && !wasSkipped) return;
      const isFixed = key["imported_key"] === true && key["imported_key_allow_rotation"] !== true;
      if (!isPlan && !isFixed)
        await api.call({ method: "PUT", path: `${path}/skip`, body: JSON.stringify({ version }) }, [404]);
      const remedy = isFixed
        ? `Import its versions up to ${version} again, in their order`
        : `The versions after the backup, up to ${version}, are lost: encrypt or sign their data again, or restore a backup of the key`;
      const twice = reused.length === 0 ? "" : `. These numbers were given again since: ${reused.join(", ")}`;
      tasks.push({ kind: "key", path, time, remedy: remedy + twice });
    });
  }
  return tasks;
}

/** Comes after the revocations, because verifiers replace their CRLs with these. Returns the mounts. */
export async function advanceCrls({ api, isPlan, failures }: Run): Promise<readonly string[]> {
  const { items, unread } = await inventoryOf(api, new Selection(), () => false);
  for (const [path, reason] of unread) failures.reasons.set(path, reason);
  const mounts = [...items.values()]
    .filter(({ body }) => body["type"] === "pki")
    .map(({ namespace, name }) => `${namespace}${name}/`);
  for (const mount of isPlan ? [] : mounts) await failures.attempt(mount, () => put(api, `${mount}crl/advance`, {}));
  return mounts.filter((mount) => !failures.reasons.has(mount));
}

/** A version of a symmetric key is shown as its time in seconds. */
function createdMs(shown: number | { readonly creation_time: string }): number {
  return typeof shown === "object" ? Date.parse(shown.creation_time) : shown * 1000 + 999;
}
