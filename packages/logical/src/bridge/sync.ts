/** The comparison of a mount with the old server. A job repeats it, and erases the token at the bridge's date. */
import type { Backend } from "../backend.ts";
import type { BridgeHooks, BridgeSync } from "../bridge-hooks.ts";
import type { EngineTransactions } from "../effect.ts";
import type { LogicalStorage } from "../storage.ts";
import { BRIDGE, type Bridge, isOpen } from "./bridge-row.ts";
import { OldServer, OldServerError, unexpected } from "./old-server.ts";

const INTERVAL_MS = 300_000;
const LIST_LIMITS = { limitMs: 20_000, maxResponseBytes: 32 * 1024 * 1024 };

/** Ends a comparison whose bridge was closed or replaced. */
class BridgeChanged extends Error {}

/** Returns the members of a backend that has a bridge. */
export function bridged(hooks: BridgeHooks): Required<Pick<Backend, "bridge" | "jobs">> {
  return {
    bridge: hooks,
    jobs: [
      {
        rows: BRIDGE.path,
        limitMs: INTERVAL_MS,
        plan(storage) {
          const bridge = BRIDGE.read(storage);
          if (bridge === undefined || bridge.token === "") return undefined;
          return { dueMs: Math.min(bridge.attemptedMs + INTERVAL_MS, bridge.untilMs) };
        },
        run: async (context) => void (await syncBridge(context, hooks)),
      },
    ],
  };
}

/** Renews the token, compares the mount, and stores the result. Returns the problems; undefined without an open bridge. */
export async function syncBridge(work: EngineTransactions, hooks: BridgeHooks): Promise<readonly string[] | undefined> {
  const bridge = await work.read((storage) => BRIDGE.read(storage));
  if (bridge === undefined || bridge.token === "") return undefined;
  const record = (change: Partial<Bridge>): Promise<void> =>
    work.write((storage) => BRIDGE.write(storage, { ...current(storage, bridge), ...change }));
  try {
    const startMs = work.nowMs();
    if (!isOpen(bridge, startMs)) return await record({ token: "", problems: [] }).then(() => undefined);
    const result = await compare(work, bridge, hooks).then(
      (problems) => ({ problems, syncedMs: startMs }),
      (error: unknown) => {
        if (error instanceof OldServerError) return { problems: [error.message] };
        throw error;
      },
    );
    for (const problem of result.problems) if (!bridge.problems.includes(problem)) work.warn(`bridge: ${problem}`);
    await record({ ...result, attemptedMs: Math.floor(work.nowMs()) });
    return result.problems;
  } catch (error) {
    if (error instanceof BridgeChanged) return undefined;
    throw error;
  }
}

async function compare(work: EngineTransactions, bridge: Bridge, hooks: BridgeHooks): Promise<readonly string[]> {
  const server = new OldServer(bridge, work.signal);
  const renewal = await server.call("POST", "auth/token/renew-self", { body: {} });
  // A token that lasts until the date need not be renewable.
  if (renewal.status === 403) throw unexpected(renewal);
  const sync: BridgeSync = {
    source: bridge.source,
    mount: work.mount,
    entropy: work.entropy,
    nowMs: () => work.nowMs(),
    read: (body) => work.read(body),
    write: (body) =>
      work.write((storage) => {
        current(storage, bridge);
        return body(storage);
      }),
    get: (path) => server.call("GET", bridge.mount + path),
    async list(path, absent) {
      const reply = await server.call("LIST", bridge.mount + path, LIST_LIMITS);
      const { status, data, error } = reply;
      // The 404 of a missing mount has an error, and proves nothing about its credentials.
      if ((status === 404 && error === "") || (status === 400 && absent?.test(error) === true)) return new Set();
      if (status !== 200 || !Array.isArray(data["keys"])) throw unexpected(reply);
      return new Set(data["keys"].map(String));
    },
  };
  return hooks.sync(sync);
}

function current(storage: LogicalStorage, { id }: Bridge): Bridge {
  const bridge = BRIDGE.read(storage);
  if (bridge?.id !== id) throw new BridgeChanged();
  return bridge;
}
