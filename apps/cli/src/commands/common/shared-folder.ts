/** Connects `@strongroom/workflows/shares` to the server, and prints what it has done. */
import { PlanRefusal } from "@strongroom/workflows/plan-check";
import {
  type Api,
  contentsOf,
  type Folder,
  folderOf,
  type Outcome,
  SharingError,
  sharesOfEmptyFolders,
  type Ways,
} from "@strongroom/workflows/shares";
import { EXIT, LocalError, RemoteError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import { type KvPath, kvPath, namespaceOf } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import { workflowApi } from "../../http/workflow-api.ts";
import type { Context } from "../../input/context.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { exitCodeOf } from "../../output/verdict.ts";

export interface OpenFolder {
  /** Sends requests to the namespace of the folder, which has its shares. */
  readonly api: Api;
  readonly folder: Folder;
  /** The whole path of that namespace; empty for the root. */
  readonly namespace: string;
  /** The part of the typed path that names a namespace. */
  readonly below: string;
}

export const PLAN_FLAG = { plan: { kind: "switch", help: "Print the steps, and change nothing." } } as const;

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
async function findFolder(connection: Connection, path: string, mountFlag?: string): Promise<OpenFolder> {
  const server = new ServerApi({ ...connection, approval: undefined, isBulk: true });
  const found = await kvPath(server, path, mountFlag);
  const { api, folder, below } = await folderAt(server, found);
  return {
    api,
    folder,
    below,
    namespace: `${connection.namespace ?? ""}/${below}`.split("/").filter(Boolean).join("/"),
  };
}

export async function folderAt(
  server: ServerApi,
  { mount, name, versioned }: KvPath,
): Promise<Omit<OpenFolder, "namespace">> {
  const below = mount.split("/").length > 2 ? ((await namespaceOf(server, mount)) ?? "") : "";
  const api = workflowApi(server, below);
  return { api, folder: folderOf({ mount: mount.slice(below.length), hasVersions: versioned }, name), below };
}

/** Works like `contentsOf`, for a path of the `kv` commands. */
export async function contentsAt(server: ServerApi, path: KvPath): ReturnType<typeof contentsOf> {
  const { api, folder } = await folderAt(server, path);
  return contentsOf(api, folder);
}

/** Names the shares of the folders that the deletion of a secret has left empty. The deletion has succeeded, so it never fails. */
export async function leftShares(server: ServerApi, secret: KvPath): Promise<readonly string[]> {
  try {
    const name = secret.name.slice(0, secret.name.lastIndexOf("/") + 1);
    const { api, folder } = await folderAt(server, { ...secret, name });
    return await sharesOfEmptyFolders(api, folder);
  } catch (error) {
    if (error instanceof RemoteError) return [];
    throw error;
  }
}

/** Works like `findFolder`, for a command that goes on without a KV engine, or leaves the refusal to the server. */
export function folderIfAny(connection: Connection, path: string): Promise<OpenFolder | undefined> {
  if (connection.preview !== undefined) return Promise.resolve(undefined);
  return findFolder(connection, path).catch((error: unknown) => {
    if (error instanceof LocalError || (error instanceof RemoteError && error.status !== 0)) return undefined;
    throw error;
  });
}

/** Turns a `PlanRefusal` into a `RemoteError`, as its run would get, and any other `SharingError` into a `LocalError`. */
export function explained<T>(work: Promise<T>): Promise<T> {
  return work.catch((error: unknown) => {
    if (error instanceof PlanRefusal) throw new RemoteError(withoutControls(error.message), 400);
    if (!(error instanceof SharingError)) throw error;
    throw new LocalError(withoutControls(error.message));
  });
}

/** Returns the steps, and after them either `success` or the words of a plan. */
export function outcomeText({ steps }: Outcome, plans: boolean, success: string): string {
  return linesOf([...steps, plans ? "This is the plan. Nothing was changed." : success]);
}

/** A check that the token may not make is no failure of its command. */
export function exitCodeOfCheck({ verdict, isReviewed }: Pick<Ways, "verdict" | "isReviewed">): number {
  return verdict.answer === "unknown" && !isReviewed ? EXIT.ok : exitCodeOf(verdict);
}

/** Names come from other users, so they must not control the terminal. */
export function linesOf(lines: readonly string[]): string {
  return lines.map((line) => `${withoutControls(line)}\n`).join("");
}

export function warn({ terminal }: Context, notes: readonly string[]): void {
  terminal.error(linesOf(notes.map((note) => `WARNING! ${note}`)));
}
