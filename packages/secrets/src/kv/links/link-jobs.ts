/** The scheduled jobs of links. A link has one job, so its secrets reach the target in order. */

import { isDeepStrictEqual } from "node:util";
import { type JobContext, type JobKind, LogicalError, refused } from "@strongroom/logical";
import { shellQuoted } from "@strongroom/runtime";
import { LRUCache } from "lru-cache";
import { STOPPED_CHECK_MS } from "../ownership.ts";
import { linkSyncs } from "./link-metrics.ts";
import { failureOf, LEFTOVERS, LINKS, type Link, predates, QUEUE, SECRETS, STATES } from "./link-rows.ts";
import { LinkChangedError, LinkRun } from "./link-run.ts";
import { LinkSync } from "./link-sync.ts";
import type { CloudVault } from "./vaults/cloud-vault.ts";
import { connectVault } from "./vaults/connect.ts";

const LIMIT_MS = 15 * 60_000;
const ROWS_PER_COMMAND = 256;
const KEPT_CLIENTS = 256;

/** A client keeps its access token between runs. The keys are the ids of links. */
const clients = new LRUCache<string, { readonly access: Link["access"]; readonly vault: CloudVault }>({
  max: KEPT_CLIENTS,
});

const SYNC_JOB: JobKind = {
  rows: STATES.folder,
  limitMs: LIMIT_MS,
  plan(storage, name) {
    const state = STATES.read(storage, name);
    return state && { dueMs: state.dueMs, lane: `link/${name}` };
  },
  subject(storage, name) {
    const state = STATES.read(storage, name);
    return state && { kind: "failed_link", paths: [`links/${name}`], error: failureOf(state) };
  },
  restoreTask(storage, name, { mountPath, releasedMs }) {
    const state = STATES.read(storage, name);
    if (state === undefined || LINKS.read(storage, name)?.direction !== "push") return undefined;
    if (releasedMs !== undefined && !predates(state, releasedMs)) return undefined;
    const [link, conflicts] = [shellQuoted(mountPath + name), state.report?.conflicts];
    if (releasedMs !== undefined && conflicts) {
      const remedy = `${conflicts} of its secrets changed in the cloud since the restored moment. Write those values here, or replace them: strongroom kv link sync -overwrite-changed ${link}`;
      return { kind: "conflict", path: `links/${name}/sync`, remedy };
    }
    if ((state.syncedMs ?? 0) >= (releasedMs ?? Number.POSITIVE_INFINITY)) return undefined;
    const remedy = `The cloud may have newer values, which it will not overwrite. After the release, compare them: strongroom kv link sync ${link}`;
    return { kind: "link", path: `links/${name}`, remedy };
  },
  async run(work, name) {
    const { link, request } = await work.read((storage) => ({
      link: LINKS.read(storage, name),
      request: STATES.read(storage, name)?.requested ?? 0,
    }));
    if (link === undefined) return undefined;
    const stopped = await work.readAs(link.delegation, (_storage, mandate) => mandate.stopped);
    if (stopped !== undefined) return work.nowMs() + STOPPED_CHECK_MS;
    try {
      const run = new LinkRun(work, name, link, await clientOf(work, link));
      const state = await run.auditedSync(() => new LinkSync(run).run());
      linkSyncs(work.metrics, link, failureOf(state) === undefined ? "ok" : "failed").add();
      return undefined;
    } catch (thrown) {
      if (thrown instanceof LinkChangedError) return undefined;
      // A lock is no failure of the link: this throws again, and the job waits.
      await work.readAs(link.delegation, () => undefined);
      linkSyncs(work.metrics, link, "failed").add();
      const error =
        thrown instanceof LogicalError ? thrown.message : "the sync has stopped: the leader's log has the reason";
      await work.write((storage) => {
        const state = STATES.read(storage, name);
        if (state === undefined || LINKS.read(storage, name)?.id !== link.id) return;
        STATES.write(storage, name, { ...state, error, answered: Math.max(state.answered, request) });
      });
      throw thrown;
    }
  },
};

const LEFTOVER_JOB: JobKind = {
  rows: LEFTOVERS.folder,
  plan: (storage, id) => LEFTOVERS.read(storage, id) && { dueMs: 0 },
  isLocal: true,
  async run(work, id) {
    clients.delete(id);
    for (const folder of [SECRETS.path(`${id}/`), QUEUE.path(`${id}/`)]) {
      const names = await work.read((storage) => storage.list(folder));
      for (let at = 0; at < names.length; at += ROWS_PER_COMMAND) {
        await work.write((storage) => {
          for (const name of names.slice(at, at + ROWS_PER_COMMAND)) storage.delete(folder + name);
        });
      }
    }
    await work.write((storage) => LEFTOVERS.delete(storage, id));
  },
};

export const LINK_JOBS: readonly JobKind[] = [SYNC_JOB, LEFTOVER_JOB];

/** Drops the credentials and access tokens that are kept in memory. */
export function forgetClients(): void {
  clients.clear();
}

async function clientOf({ mount }: JobContext, { id, access }: Link): Promise<CloudVault> {
  if (access.usesNode && mount.mayUseNodeCredentials !== true)
    throw refused("only the root namespace may use the node's credentials");
  const kept = clients.get(id);
  if (kept !== undefined && isDeepStrictEqual(kept.access, access)) return kept.vault;
  const vault = await connectVault(access);
  clients.set(id, { access, vault });
  return vault;
}
