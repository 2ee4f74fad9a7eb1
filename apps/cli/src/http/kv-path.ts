/**
 * Finds the mount of a secret's path, like all `kv` commands of Vault's tool: the server returns the mount and the
 * version of its engine. `-mount` sets the mount.
 */
import { trimAround } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../errors.ts";
import { checkPath } from "./api-path.ts";
import type { ServerApi } from "./server-api.ts";

export const MOUNT_FLAG = {
  mount: {
    kind: "string",
    value: "PATH",
    help: "Path at which the engine is enabled. Default: the part of PATH that is a mount.",
  },
} as const;

export interface KvPath {
  /** The path of the mount, with a slash at the end. */
  readonly mount: string;
  /** Path below the mount. */
  readonly name: string;
  /** True for version 2 of the engine. */
  readonly versioned: boolean;
  /** The token may have limited uses, so a request that only improves a message could take its last one. */
  readonly isCounted?: boolean;
}

/** The path with its mount. Throws `LocalError`. */
export function fullPath(path: string, mountFlag: string | undefined): string {
  const full = (mountFlag === undefined ? path : `${trim(mountFlag)}/${trim(path)}`).replace(/^\/+/, "");
  checkPath(full);
  return full;
}

/**
 * Resolves a path. With `versions` it refuses mounts whose secrets have none. It warns of a path of the API, unless the
 * command takes `either-form`. Throws `RemoteError` or `LocalError`.
 */
export async function kvPath(
  api: ServerApi,
  path: string,
  mountFlag: string | undefined,
  needs?: "versions" | "either-form",
): Promise<KvPath> {
  const full = fullPath(path, mountFlag);
  const request = { method: "GET", path: `sys/internal/ui/mounts/${full}`, preflight: true } as const;
  const response = await api.call(request, [403, 404]);
  if (response.status === 403) {
    // The server responds alike for a path without a mount and for one that the token may not access, but not for an
    // invalid token.
    if (response.refusal?.subcode !== "hidden_mount") {
      throw api.failure(request, response);
    }
    throw new RemoteError(
      `No secrets engine is mounted at ${full}, or no policy of this token allows anything there. See the mounts with: strongroom secrets list`,
      403,
    );
  }
  const mount = response.json?.data?.["path"];
  if (response.status === 404 || typeof mount !== "string")
    throw new RemoteError(`No secrets engine is mounted at ${full}.`, 404);
  const type = response.json?.data?.["type"];
  if (type !== "kv" && type !== "generic") {
    throw new LocalError(`The mount ${mount} is not a KV engine. Use strongroom read, write, list and delete for it.`);
  }
  const options = response.json?.data?.["options"] as { readonly version?: string } | null | undefined;
  const versioned = options?.version === "2";
  if (needs === "versions" && !versioned) {
    throw new LocalError(
      `The secrets of ${mount} are not versioned. Enable versions with: strongroom kv enable-versioning ${mount}`,
    );
  }
  const name = `${full}/`.startsWith(mount) ? full.slice(mount.length) : "";
  const section =
    versioned && mountFlag === undefined && needs !== "either-form" ? /^(?:meta)?data\//.exec(name)?.[0] : undefined;
  if (section !== undefined) {
    api.warn(
      `Did you mean ${mount}${name.slice(section.length)}? This command takes ${section} for a folder. If it is one, write -mount=${trim(mount)} ${name}`,
    );
  }
  return { mount, name, versioned, isCounted: response.json?.data?.["token_has_limited_uses"] !== false };
}

/** The name that commands take and print, such as `secret/app`. */
export function nameOf({ mount, name }: KvPath): string {
  return mount + name;
}

/** True if the token finds a folder at the path. */
export async function holdsSecrets(api: ServerApi, path: KvPath): Promise<boolean> {
  const request = { method: "LIST", path: endpoint(path, "metadata"), preflight: true } as const;
  return (await api.send(request)).json?.data?.["keys"] !== undefined;
}

/**
 * Returns the part at the beginning of `path` that names a namespace, such as `bank/` of `bank/kv/app`, or an empty text.
 * Returns undefined if the token sees no mount there.
 */
export async function namespaceOf(api: ServerApi, path: string): Promise<string | undefined> {
  const mountAt = async (namespace: string, below: string): Promise<unknown> => {
    const request = { method: "GET", path: `${namespace}sys/internal/ui/mounts/${below}`, preflight: true } as const;
    return (await api.call(request, [403, 404])).json?.data?.["path"];
  };
  const mount = await mountAt("", path);
  if (typeof mount !== "string") return undefined;
  // The path of a mount may have several segments too, but only a namespace has a sys/ of its own.
  const segments = mount.split("/").slice(0, -1);
  for (let count = segments.length - 1; count > 0; count--) {
    const namespace = `${segments.slice(0, count).join("/")}/`;
    const own = mount.slice(namespace.length);
    if ((await mountAt(namespace, own)) === own) return namespace;
  }
  return "";
}

/** Path of an endpoint: `secret/` + `data` + `app` = `secret/data/app`. Without versions there are no sections. */
export function endpoint({ mount, name, versioned }: KvPath, section: string): string {
  return versioned ? `${mount}${section}/${name}` : `${mount}${name}`;
}

/** Parses `-versions=1,2 -versions=3`. */
export function versionsFrom(lists: readonly string[]): number[] {
  return lists
    .flatMap((list) => list.split(","))
    .map((text) => {
      if (!/^\d{1,9}$/.test(text.trim()))
        throw new LocalError(`Invalid version "${text}": versions are whole numbers, such as -versions=1,2.`);
      return Number(text);
    });
}

function trim(path: string): string {
  return trimAround(path, "/");
}
