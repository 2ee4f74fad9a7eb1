/** `copy/<path>` and `move/<path>`: copies or moves a secret, or all secrets of a folder, without showing their values. */

import {
  type AffectedSecret,
  checkBodyPath,
  definePath,
  type FieldSchemas,
  type Fields,
  flatMapPaced,
  LogicalError,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  type SecretAction,
  type Touch,
  type TouchContext,
  withWarnings,
} from "@strongroom/logical";
import { present, trimAround } from "@strongroom/runtime";
import { LIMITS } from "@strongroom/storage";
import { digestOf } from "../common/exposures.ts";
import { creation, touch } from "./capabilities.ts";
import { requireList, requireShown } from "./copy-access.ts";
import { copySecrets, isOccupied, isVersioned, type Transfer, versionedMountAt } from "./copy-secrets.ts";
import { KvRows } from "./kv-rows.ts";
import { checkKey, PATH_FIELD } from "./secret-key.ts";

const OPTIONS = {
  destination: {
    type: "string",
    meaning: "folder",
    description: 'The new path with its mount, such as "secret/new/app". It must be free.',
  },
  recursive: {
    type: "bool",
    description: "If true, the paths are folders, and all secrets below them are copied.",
  },
  skip_existing: {
    type: "bool",
    description: "If true, secrets whose new path is taken are left out. Otherwise they make the request fail.",
  },
  leave_shares: {
    type: "bool",
    description: "If true, the shares and approvers of a moved folder stay at the old path. A copy never takes them.",
  },
} as const satisfies FieldSchemas;

/** `copy` and `move` alone are for all secrets of the mount. */
export const COPY_PATHS: readonly PathDefinition[] = (["copy", "move"] as const).flatMap((kind) => [
  definePath({ pattern: kind, fields: OPTIONS, ...endpointOf(kind, () => "") }),
  definePath({
    pattern: `${kind}/*path`,
    fields: { ...OPTIONS, path: PATH_FIELD },
    ...endpointOf<typeof OPTIONS & { readonly path: typeof PATH_FIELD }>(kind, (given) => given.get("path") ?? ""),
  }),
]);

function endpointOf<S extends typeof OPTIONS>(
  kind: Transfer["kind"],
  pathOf: (given: Fields<S>) => string,
): Omit<PathDefinition<S>, "pattern" | "fields"> {
  return {
    effect: {
      class: "secret",
      sameAs: `${kind}/*path`,
      asksPolicies: true,
      names: (_context, given) => [{ path: sourceOf(pathOf(given), given as Fields<typeof OPTIONS>) }],
      touches: (context, given) => touchesOf(context, kind, pathOf(given), given as Fields<typeof OPTIONS>),
    },
    comparison: {
      source: (context, given) => versionsAt(context, pathOf(given), given.get("recursive") === true),
      action: (given) => actionOf(kind, pathOf(given), given as Fields<typeof OPTIONS>),
      secrets: (context, given) => secretsOf(context, actionOf(kind, pathOf(given), given as Fields<typeof OPTIONS>)),
    },
    batchable: true,
    operations: {
      update: {
        summary: kind === "copy" ? "Copy a secret or a folder." : "Move a secret or a folder.",
        // A transaction that writes cannot list. A secret that is created after this list stays where it is.
        prepare: async (context, _request, given) =>
          given.get("recursive") === true ? listBelow(context, pathOf(given)) : undefined,
        async handler(context, _request, given) {
          const { counts, warnings } = await copySecrets(context, {
            kind,
            ...destinationOf(context, pathOf(given), given as Fields<typeof OPTIONS>),
            skipExisting: given.get("skip_existing") === true,
            leavesShares: given.get("leave_shares") === true,
          });
          if (counts.secrets + counts.skipped === 0) return { kind: "not-found" };
          return withWarnings({ kind: "data", data: { ...counts } }, warnings);
        },
      },
    },
    synopsis: `${kind === "copy" ? "Copies" : "Moves"} secrets with all versions and settings.`,
    description:
      "One request is atomic. Each secret needs create on data/ and metadata/ of the destination, a move needs delete on " +
      "metadata/ of the source, and a folder needs list. A token that may not read the source needs sudo on this path. " +
      "Grant that only where you would grant read.",
  };
}

/** Returns the name of the source, or a pattern for the secrets of its folder. */
function sourceOf(path: string, given: Fields<typeof OPTIONS>): string {
  return given.get("recursive") === true ? `${folderOf(path)}*` : path;
}

/** Returns the same steps by hand. Deleted versions go along too. */
function touchesOf(
  { mount, mountAt }: TouchContext,
  kind: Transfer["kind"],
  path: string,
  given: Fields<typeof OPTIONS>,
): readonly Touch[] {
  const isFolder = given.get("recursive") === true;
  const source = sourceOf(path, given);
  const destination = trimAround(given.get("destination") ?? "", "/");
  const target = mountAt(destination);
  return [
    ...["data", "metadata"].map((section) => touch(mount, "read", section, source)),
    touch(mount, "update", "undelete", source),
    ...(isFolder ? [touch(mount, "list", "metadata", source)] : []),
    ...(kind === "move" ? [touch(mount, "delete", "metadata", source)] : []),
    ...(target ? creation(target, `${destination}${isFolder ? "/*" : ""}`.slice(target.path.length)) : []),
  ];
}

/** The new name of each secret. Throws `LogicalError`. */
function destinationOf(
  { mount: source, others, prepared }: RequestContext,
  path: string,
  given: Fields<typeof OPTIONS>,
): Pick<Transfer, "names" | "folders" | "destination"> {
  const destination = trimAround(given.get("destination") ?? "", "/");
  if (destination === "") throw new LogicalError("invalid_request", "missing destination");
  checkBodyPath(destination);
  const policies = present(others, "a request copies secrets");
  const { mount } = versionedMountAt(policies, destination);
  const newPath = `${destination}/`.slice(mount.path.length);
  if (given.get("recursive") !== true) {
    return { destination, names: new Map([[checkKey(path), checkKey(newPath.replace(/\/$/, ""))]]) };
  }
  if (prepared === undefined) throw new LogicalError("invalid_request", "a batch takes single secrets, not folders");
  const folder = folderOf(path);
  if (`${destination}/`.startsWith(source.path + folder)) {
    throw new LogicalError("invalid_request", "the destination is inside of the folder");
  }
  const { names, folders, complete } = prepared as Listing;
  for (const name of folders) {
    requireList(policies, { mount: source.path, name, shownAs: name === folder ? name : `${folder}*` });
  }
  for (const name of [...folders.slice(1), ...names]) {
    requireShown(policies, { mount: source.path, name, shownAs: `${folder}*` });
  }
  if (!complete) {
    throw new LogicalError("value_too_large", "the folder has too many secrets for one request", { fromState: true });
  }
  return {
    destination,
    folders: { source: folder, target: newPath },
    names: new Map(names.map((name) => [name, checkKey(newPath + name.slice(folder.length))])),
  };
}

/** Returns the names, versions and settings that a copy would take. The times tell a secret from a later one of its name. */
async function versionsAt(context: Pick<RequestContext, "storage" | "mount">, path: string, isFolder: boolean) {
  const rows = KvRows.of(context);
  const names = isFolder ? (await listBelow(context, path)).names : [checkKey(path)];
  return await flatMapPaced(context.storage.pacer, names, (name) => {
    const row = rows.metadataRow(name);
    return row === undefined ? [] : [name, digestOf(row)];
  });
}

function actionOf(kind: Transfer["kind"], path: string, given: Fields<typeof OPTIONS>): SecretAction {
  const isFolder = given.get("recursive") === true;
  const destination = trimAround(given.get("destination") ?? "", "/");
  return {
    verb: kind === "copy" ? "Copy" : "Move",
    name: isFolder ? folderOf(path) : path,
    destination: isFolder ? folderOf(destination) : destination,
    ...(kind === "move" && { shares: given.get("leave_shares") === true ? "stay" : "move", isOccupied }),
  };
}

/** Leaves out the secrets whose new name is taken. */
async function secretsOf(
  context: Pick<RequestContext, "storage" | "mount" | "others">,
  { name: source, destination = "", shares }: SecretAction,
): Promise<readonly AffectedSecret[]> {
  const target = context.others?.mountAt(destination);
  if (target === undefined || !isVersioned(target.mount)) return [];
  const [from, to] = [KvRows.of(context), KvRows.of(target)];
  const names = destination.endsWith("/") ? (await listBelow(context, source.slice(0, -1))).names : [source];
  return await flatMapPaced(context.storage.pacer, names.toSorted(), (name): AffectedSecret[] => {
    const key = destination.slice(target.mount.path.length) + name.slice(source.length);
    if (from.metadata(name) === undefined || to.metadata(key) !== undefined) return [];
    const path = `${context.mount.path}data/${name}`;
    const added = { path: `${target.mount.path}data/${key}`, kind: "added", from: path } as const;
    return shares === undefined ? [added] : [added, { path, kind: "removed" }];
  });
}

interface Listing {
  readonly names: readonly string[];
  /** The folders that were listed, beginning with the one that the client named. */
  readonly folders: readonly string[];
  /** False if there are more secrets than one request can copy. */
  readonly complete: boolean;
}

async function listBelow(
  { storage, mount }: Pick<PrepareContext, "storage" | "mount">,
  path: string,
): Promise<Listing> {
  const rows = KvRows.prepared({ storage, mount });
  const names: string[] = [];
  const folders: string[] = [];
  const waiting = [folderOf(path)];
  for (let folder = waiting.pop(); folder !== undefined; folder = waiting.pop()) {
    folders.push(folder);
    for (const name of await rows.list(folder, {})) (name.endsWith("/") ? waiting : names).push(folder + name);
    if (names.length + waiting.length > LIMITS.mutations) return { names: [], folders, complete: false };
  }
  return { names, folders, complete: true };
}

function folderOf(path: string): string {
  return path === "" ? "" : `${path}/`;
}
