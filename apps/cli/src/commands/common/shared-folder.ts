/** Connects `@strongroom/sharing` to the server, and prints what it has done. */
import { toHex } from "@strongroom/runtime";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import {
  type Api,
  type Folder,
  folderOf,
  liftedRestrictions,
  moveShares,
  type Outcome,
  type Reply,
  SharingError,
} from "@strongroom/sharing";
import { LocalError, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { kvPath, namespaceOf } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import type { Context } from "../../input/context.ts";
import { withoutControls } from "../../output/stream-output.ts";

export interface OpenFolder {
  /** Sends requests to the namespace of the folder, which has its shares. */
  readonly api: Api;
  readonly folder: Folder;
  /** The whole path of that namespace; empty for the root. */
  readonly namespace: string;
}

export const PLAN_FLAG = { plan: { kind: "switch", help: "Print the steps, and change nothing." } } as const;

const METHODS = { read: "GET", list: "LIST", update: "POST", delete: "DELETE" } as const;

/** Works like `findFolder`, for a command whose many requests cannot be wrapped, previewed or held. */
export function openFolder(connection: Connection, path: string, mountFlag: string | undefined): Promise<OpenFolder> {
  if ((connection.preview ?? connection.wrapTtl ?? connection.approval) === undefined) {
    return findFolder(connection, path, mountFlag);
  }
  throw new LocalError(
    "This command sends several requests, so they cannot be wrapped, printed or held for approval. -plan shows its steps.",
  );
}

/** Throws `RemoteError` or `LocalError` if no KV engine is at the path. */
export async function findFolder(connection: Connection, path: string, mountFlag?: string): Promise<OpenFolder> {
  const server = new ServerApi({ ...connection, approval: undefined, keepAlive: true });
  const { mount, name, versioned } = await kvPath(server, path, mountFlag);
  const below = mount.split("/").length > 2 ? ((await namespaceOf(server, mount)) ?? "") : "";
  const api: Api = {
    randomId: () => toHex(nodeEntropy.bytes(8)),
    nowMs: () => nodeClock.wallMs(),
    async send({ operation, path: own, body, ...rest }) {
      // The token of a parent namespace looks itself up there.
      const at = own === "auth/token/lookup-self" ? own : below + own;
      const request = { ...rest, method: METHODS[operation], path: at, preflight: true } as const;
      const { status, json } = await server.call({ ...request, ...(body && { body: JSON.stringify(body) }) }, [404]);
      return status === 404 ? undefined : ((json ?? {}) as Reply);
    },
  };
  const namespace = `${connection.namespace ?? ""}/${below}`.split("/").filter(Boolean).join("/");
  return { api, folder: folderOf({ mount: mount.slice(below.length), hasVersions: versioned }, name), namespace };
}

/** Works like `findFolder`, for a command that goes on without a KV engine, or leaves the refusal to the server. */
export function folderIfAny(connection: Connection, path: string, mountFlag?: string): Promise<OpenFolder | undefined> {
  if (connection.preview !== undefined) return Promise.resolve(undefined);
  return findFolder(connection, path, mountFlag).catch((error: unknown) => {
    if (error instanceof LocalError || (error instanceof RemoteError && error.status !== 0)) return undefined;
    throw error;
  });
}

/** Turns a `SharingError` into a `LocalError`, with the flag that its message refers to. */
export function explained<T>(work: Promise<T>): Promise<T> {
  return work.catch((error: unknown) => {
    if (!(error instanceof SharingError)) throw error;
    throw new LocalError(
      withoutControls(error.message.replace("allow a copy of these rights", "$& with -copy-rights")),
    );
  });
}

/** Returns the steps, and after them either `success` or the words of a plan. */
export function outcomeText({ steps }: Outcome, plans: boolean, success: string): string {
  return linesOf([...steps, plans ? "This is the plan. Nothing was changed." : success]);
}

/** Names come from other users, so they must not control the terminal. */
export function linesOf(lines: readonly string[]): string {
  return lines.map((line) => `${withoutControls(line)}\n`).join("");
}

export function warn({ terminal }: Context, notes: readonly string[]): void {
  terminal.error(linesOf(notes.map((note) => `WARNING! ${note}`)));
}

/** Runs a change of a mount's path or version. If it is a KV engine, its shares follow. See `requireRestrictionsKept`. */
export async function withShares(
  context: Context,
  connection: Connection,
  { from, to }: { readonly from: string; readonly to: string },
  change: () => Promise<unknown>,
): Promise<void> {
  const before = await folderIfAny(connection, from);
  if (before !== undefined) await requireRestrictionsKept(before, { from, to });
  await change();
  if (before === undefined) return;
  const after = await folderIfAny(connection, to);
  const unmoved = (reason: string): void =>
    warn(context, [`If folders of ${from} are shared, share them again: ${reason}`]);
  if (after?.namespace !== before.namespace) return unmoved("shares stay in their namespace.");
  try {
    warn(context, (await moveShares(after.api, { from: before.folder, to: after.folder })).notes);
  } catch (error) {
    if (error instanceof SharingError) unmoved(error.message);
    else if (!(error instanceof RemoteError)) throw error;
    else if (error.status !== 405) unmoved(`a request for their policies failed with the status ${error.status}.`);
  }
}

/** Throws `LocalError` if the shares of a mount would escape a deny or a gate. Equal paths stand for enabling versions. */
async function requireRestrictionsKept(
  { api, folder }: OpenFolder,
  { from, to }: { readonly from: string; readonly to: string },
): Promise<void> {
  const namespace = from.slice(0, -folder.path.length);
  if (!to.startsWith(namespace)) return;
  const next = folderOf({ mount: to.slice(namespace.length), hasVersions: folder.hasVersions || from === to }, "");
  const lifted = await liftedRestrictions(api, { from: folder, to: next }).catch((error: unknown) => {
    // A token that cannot see the shares does not move them either.
    if (error instanceof RemoteError && (error.status === 403 || error.status === 405)) return [];
    throw error;
  });
  if (lifted.length === 0) return;
  const advice = "Nothing was changed. Add rules for the new paths, or take these shares back, and repeat the command.";
  throw new LocalError(linesOf([...lifted, advice]).trimEnd());
}
