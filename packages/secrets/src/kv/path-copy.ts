/** `copy/<path>` and `move/<path>`: copies or moves a secret, or all secrets of a folder, without showing their values. */

import {
  type AffectedSecret,
  type Change,
  checkBodyPath,
  definePath,
  type FieldSchemas,
  type Fields,
  flatMapPaced,
  LogicalError,
  type MovePlan,
  type MoveQuestion,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  type RowReader,
  type SecretAction,
  type Touch,
  type TouchContext,
  withWarnings,
} from "@strongroom/logical";
import { present, trimAround } from "@strongroom/runtime";
import { LIMITS } from "@strongroom/storage";
import { digestOf } from "../common/exposures.ts";
import { BELONGINGS } from "./belongings.ts";
import { creation, touch } from "./capabilities.ts";
import { requireList, requireShown } from "./copy-access.ts";
import { copySecrets, isOccupied } from "./copy-secrets.ts";
import { KvRows } from "./kv-rows.ts";
import { describeMove, type MoveSurvey, moveSecrets, surveyMove } from "./move-secrets.ts";
import { checkKey, PATH_FIELD } from "./secret-key.ts";
import { isVersioned, type Transfer, versionedMountAt } from "./transfer-plan.ts";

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
  force: {
    type: "bool",
    description: "If true, secrets move although a running program or the link of a folder above uses their old path.",
  },
  in_steps: {
    type: "bool",
    description:
      'If true, a moved folder takes only as many of its secrets in the trash as fit. Repeat the request while its response has "incomplete".',
  },
} as const satisfies FieldSchemas;

/** A plan also serves a move in several requests. */
const PLANNED_MAX = 100_000;

/** A batch has neither. */
interface Prepared {
  readonly listing?: Listing | undefined;
  readonly survey?: MoveSurvey;
}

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
      changes: (context, given) => changesOf(context, kind, pathOf(given), given as Fields<typeof OPTIONS>),
    },
    comparison: {
      source: (context, given) => versionsAt(context, kind, questionOf(pathOf(given), given as Fields<typeof OPTIONS>)),
      action: (given) => actionOf(kind, pathOf(given), given as Fields<typeof OPTIONS>),
      secrets: (context, given) => secretsOf(context, actionOf(kind, pathOf(given), given as Fields<typeof OPTIONS>)),
    },
    batchable: true,
    operations: {
      update: {
        summary: kind === "copy" ? "Copy a secret or a folder." : "Move a secret or a folder.",
        // A transaction that writes cannot list. A secret that is created after this list stays where it is.
        prepare: (context, _request, given) =>
          prepare(context, kind, questionOf(pathOf(given), given as Fields<typeof OPTIONS>), LIMITS.mutations),
        async handler(context, _request, given) {
          const { listing, survey } = (context.prepared ?? {}) as Prepared;
          const question = questionOf(pathOf(given), given as Fields<typeof OPTIONS>);
          const transfer = {
            ...transferOf(context, kind, question, listing),
            leavesShares: given.get("leave_shares") === true,
            isInSteps: given.get("in_steps") === true,
          };
          const { counts, warnings, isFound, isIncomplete } = await (kind === "copy"
            ? copySecrets(context, transfer)
            : moveSecrets(context, transfer, { survey, isForced: given.get("force") === true }));
          const data = { ...counts, ...(isIncomplete && { incomplete: true }) };
          return isFound ? withWarnings({ kind: "data", data }, warnings) : { kind: "not-found" };
        },
      },
    },
    synopsis: `${kind === "copy" ? "Copies" : "Moves"} secrets with all versions and settings.`,
    description:
      "One request is atomic. Each secret needs create on data/ and metadata/ of the destination, a move needs delete on " +
      "metadata/ of the source, and a folder needs list. A token that may not read the source needs sudo on this path. " +
      "Grant that only where you would grant read." +
      (kind === "copy"
        ? ""
        : " A move takes along rotations, references, marks, links and the secrets of a folder that lie in the trash, or is " +
          "refused. The token must be able to make each of them at the destination. sys/move-plan names them."),
  };
}

/** Implements `Backend.planMove`. */
export async function planMove(context: RequestContext, question: MoveQuestion): Promise<MovePlan> {
  const { listing, survey } = await prepare(context, "move", question, PLANNED_MAX);
  const transfer = { ...transferOf(context, "move", question, listing), leavesShares: false };
  return await describeMove(context, transfer, present(survey, "a complete listing is surveyed"));
}

function questionOf(source: string, given: Fields<typeof OPTIONS>): MoveQuestion {
  return {
    source,
    destination: trimAround(given.get("destination") ?? "", "/"),
    isFolder: given.get("recursive") === true,
    skipsExisting: given.get("skip_existing") === true,
  };
}

async function prepare(
  { storage, mount, nowMs, mountTrash }: Pick<PrepareContext, "storage" | "mount" | "nowMs" | "mountTrash">,
  kind: Transfer["kind"],
  { source, destination, isFolder }: MoveQuestion,
  limit: number,
): Promise<Prepared> {
  const listing = isFolder ? await listBelow({ storage, mount }, source, limit) : undefined;
  if (kind === "copy" || listing?.complete === false) return { listing };
  if (destination !== "") checkBodyPath(destination);
  const [names, folder] = [listing?.names ?? [checkKey(source)], listing && folderOf(source)];
  return { listing, survey: await surveyMove({ storage, mount, nowMs, names, folder, destination }, mountTrash?.()) };
}

/** Returns the name of the source, or a pattern for the secrets of its folder. */
function sourceOf(path: string, given: Fields<typeof OPTIONS>): string {
  return given.get("recursive") === true ? `${folderOf(path)}*` : path;
}

/** Returns the same steps by hand. Deleted versions go along too. */
function touchesOf(
  { storage, mount, mountAt }: TouchContext,
  kind: Transfer["kind"],
  path: string,
  given: Fields<typeof OPTIONS>,
): readonly Touch[] {
  const isFolder = given.get("recursive") === true;
  const source = sourceOf(path, given);
  const destination = trimAround(given.get("destination") ?? "", "/");
  const target = mountAt(destination);
  const key = `${destination}${isFolder ? "/*" : ""}`.slice(target?.path.length);
  // A folder cannot be listed here, so it counts as having each of them.
  const along = BELONGINGS.flatMap(({ approval }) =>
    target && kind === "move" && approval && (isFolder || approval.describe(storage, checkKey(path)))
      ? approval.touches(target, key)
      : [],
  );
  return [
    ...["data", "metadata"].map((section) => touch(mount, "read", section, source)),
    touch(mount, "update", "undelete", source),
    ...(isFolder ? [touch(mount, "list", "metadata", source)] : []),
    ...(kind === "move" ? [touch(mount, "delete", "metadata", source)] : []),
    ...(target ? creation(target, key) : []),
    ...along,
  ];
}

/** A copy leaves its source as it is. A folder that moves takes its protections away from the old path. */
function changesOf(
  { mount, mountAt }: TouchContext,
  kind: Transfer["kind"],
  path: string,
  given: Fields<typeof OPTIONS>,
): readonly Change[] {
  const isFolder = given.get("recursive") === true;
  const [slash, rest] = isFolder ? ["/", "*"] : ["", ""];
  const name = trimAround(given.get("destination") ?? "", "/") + slash;
  const target = mountAt(name);
  const arrival = target
    ? [{ name, by: [touch(target, "create", "data", name.slice(target.path.length) + rest)] }]
    : [];
  if (kind === "copy") return arrival;
  const source = isFolder ? folderOf(path) : path;
  const ends = isFolder && given.get("leave_shares") !== true ? "all" : undefined;
  return [...arrival, { name: mount.path + source, ends, by: [touch(mount, "delete", "metadata", source + rest)] }];
}

/** Finds the new name of each secret. Throws `LogicalError`. */
function transferOf(
  { mount: source, others }: RequestContext,
  kind: Transfer["kind"],
  { source: path, destination, isFolder, skipsExisting }: MoveQuestion,
  listing: Listing | undefined,
): Omit<Transfer, "leavesShares"> {
  const common = { kind, destination, skipExisting: skipsExisting };
  if (destination === "") throw new LogicalError("invalid_request", "missing destination");
  checkBodyPath(destination);
  const policies = present(others, "a request copies secrets");
  const { mount } = versionedMountAt(policies, destination);
  const newPath = `${destination}/`.slice(mount.path.length);
  if (!isFolder) {
    return { ...common, names: new Map([[checkKey(path), checkKey(newPath.replace(/\/$/, ""))]]) };
  }
  if (listing === undefined) throw new LogicalError("invalid_request", "a batch takes single secrets, not folders");
  const folder = folderOf(path);
  if (`${destination}/`.startsWith(source.path + folder)) {
    throw new LogicalError("invalid_request", "the destination is inside of the folder");
  }
  const { names, folders, complete } = listing;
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
    ...common,
    folders: { source: folder, target: newPath },
    names: new Map(names.map((name) => [name, checkKey(newPath + name.slice(folder.length))])),
  };
}

/** Returns the names, versions and settings that a copy would take. The times tell a secret from a later one of its name. */
async function versionsAt(
  context: Pick<RequestContext, "storage" | "mount">,
  kind: Transfer["kind"],
  { source: path, isFolder }: MoveQuestion,
) {
  const rows = KvRows.of(context);
  const names = isFolder ? (await listBelow(context, path)).names : [checkKey(path)];
  return await flatMapPaced(context.storage.pacer, names, (name) => {
    const row = rows.metadataRow(name);
    return row === undefined ? [] : [name, digestOf(row), ...(kind === "move" ? alongWith(context.storage, name) : [])];
  });
}

/** Describes to approvers what a move takes along. */
function alongWith(storage: RowReader, name: string): readonly string[] {
  return BELONGINGS.flatMap(({ approval }) => approval?.describe(storage, name) ?? []);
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
    return shares === undefined
      ? [added]
      : [
          { ...added, along: alongWith(context.storage, name) },
          { path, kind: "removed" },
        ];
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
  limit: number = LIMITS.mutations,
): Promise<Listing> {
  const rows = KvRows.prepared({ storage, mount });
  const names: string[] = [];
  const folders: string[] = [];
  const waiting = [folderOf(path)];
  for (let folder = waiting.pop(); folder !== undefined; folder = waiting.pop()) {
    folders.push(folder);
    for (const name of await rows.list(folder, {})) (name.endsWith("/") ? waiting : names).push(folder + name);
    if (names.length + waiting.length > limit) return { names: [], folders, complete: false };
  }
  return { names, folders, complete: true };
}

function folderOf(path: string): string {
  return path === "" ? "" : `${path}/`;
}
