/** `references/<path>`: the keys of a secret that follow other secrets, and the secrets that follow it. */
import {
  type Captures,
  checkPath,
  type DeletedRows,
  definePath,
  type FieldSchemas,
  type Fields,
  flatMapPaced,
  invalidField,
  type JsonValue,
  type LogicalResponse,
  listResponse,
  nameTaken,
  type Operation,
  type OtherPaths,
  type PathDefinition,
  type RequestContext,
  type RestoreContext,
  refused,
  type StandingScope,
  type Touch,
  type TouchContext,
  withWarnings,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { isGranted, requireCapability, touch } from "../capabilities.ts";
import { KvRows } from "../kv-rows.ts";
import { mirrorOf } from "../links/link-rows.ts";
import { mandateIn, shownOwner } from "../ownership.ts";
import { ROTATIONS } from "../rotation-row.ts";
import { asFolder, checkKey, PATH_FIELD, readableKey, secretKey } from "../secret-key.ts";
import { requireVersioned } from "../transfer-plan.ts";
import { checkChains } from "./chains.ts";
import { compare } from "./compare.ts";
import { follow } from "./follow.ts";
import { directFollowers, markMount, movedKeys, reindex } from "./followers.ts";
import { sourcePaths, whyStopped } from "./reference-access.ts";
import {
  endReference,
  type FollowedKey,
  idOf,
  type Place,
  placesOf,
  REFERENCES,
  type Reference,
  referenceOf,
  sourcesOf,
} from "./reference-rows.ts";
import { formatTemplate, parseTemplate, pathOf } from "./template.ts";

const MAX_KEYS = 32;
const MAX_SOURCES = 16;

const fields = {
  path: PATH_FIELD,
  keys: {
    type: "object",
    description:
      "Maps keys of the secret to what they follow: MOUNT/PATH#KEY, or a text with such sources in {{ and }}. " +
      "A source that ends in |url is percent-encoded. null ends the reference of a key.",
  },
  adopt: { type: "bool", description: "Starts a stopped reference again, with this token as its owner." },
} as const satisfies FieldSchemas;

type Given = Fields<typeof fields>;
type Scope = Pick<RestoreContext, "storage" | "mount" | "mountWith" | "others" | "nowMs">;
type Context = RequestContext & StandingScope & { readonly others: OtherPaths };

export const pathReferences: PathDefinition = definePath({
  pattern: "references/*path",
  object: {
    noun: "reference",
    list: "references/*path",
    stays: "Their values are copied, but no longer follow. Set them again with a token that may own them",
  },
  effect: {
    asksPolicies: true,
    touches: touchesOf,
    sharesRows: "a write of the secret wakes its reference",
  },
  comparison: { uncompared: ["keys"] },
  trash: { restore },
  // A read shows the text around the sources, and whether two values are equal.
  withoutValues: { operations: ["list"] },
  fields,
  operations: {
    read: { summary: "Show what a secret follows, and what follows it.", handler: (c, _r, f) => read(scoped(c), f) },
    list: { summary: "List the secrets and folders that follow others.", handler: (c, _r, f) => list(c, f) },
    update: { summary: "Make keys follow other secrets, or end that.", handler: (c, _r, f) => write(scoped(c), f) },
    delete: {
      summary: "End all references of a secret. Its values stay.",
      handler: (c, _r, f) => remove(scoped(c), f),
    },
  },
  synopsis: "Makes keys of a secret follow keys of other secrets.",
  description:
    "Each change of a source becomes a new version of the secret. A change needs sudo on this path, read on data/ of each " +
    "source, and update or patch on data/ of the secret. The token then owns the reference, which stops when that owner " +
    "loses its access.",
});

/** A reference reads its sources and writes its secret at each change, so it stops at a gate. */
function touchesOf(context: TouchContext, given: Given, operation: Operation): readonly Touch[] {
  if (operation !== "update") return [];
  const { storage, mount, mountAt, mountWith } = context;
  const name = secretKey(given);
  const { named, kept } = changedKeys(mountAt, referenceOf(storage, name), given);
  if (named.length === 0 && given.get("adopt") !== true) return [];
  const reads = placesOf([...kept, ...named].slice(0, MAX_KEYS)).flatMap((source) => {
    const home = mountWith(source.mountUuid);
    return home === undefined ? [] : touch(home, "read", "data", source.name);
  });
  const steps = [...reads, touch(mount, "update", "data", name)].map((step) => ({ ...step, standing: true }));
  return [...steps, touch(mount, "create", "data", name)];
}

function scoped(context: RequestContext): Context {
  const others = present(context.others, "a request asks for a reference");
  return { ...context, others, mountWith: others.mountWith };
}

function read(context: Context, given: Given): LogicalResponse | Promise<LogicalResponse> {
  const name = readableKey(given);
  return name === undefined ? { kind: "not-found" } : status(context, name);
}

async function list({ storage }: RequestContext, given: Given): Promise<LogicalResponse> {
  const folder = asFolder(given.get("path"));
  const follows = (name: string): boolean => name.endsWith("/") || referenceOf(storage, folder + name) !== undefined;
  const names = await storage.list(REFERENCES.path(folder));
  return listResponse(await flatMapPaced(storage.pacer, names, (name) => (follows(name) ? name : [])));
}

async function write(context: Context, given: Given): Promise<LogicalResponse> {
  const name = secretKey(given);
  requireSudo(context, name);
  const before = referenceOf(context.storage, name);
  const { named, kept } = changedKeys((path) => context.others.mountAt(path)?.mount, before, given);
  const adopts = given.get("adopt") === true;
  if (named.length === 0 && (before === undefined || (!adopts && kept.length === before.keys.length))) {
    throw invalidField("keys names no key to follow, and none that follows now");
  }
  if (named.length + kept.length === 0) return remove(context, given);
  if (before !== undefined && named.length === 0 && !adopts) {
    await store(context, name, { ...before, keys: kept });
    return status(context, name);
  }
  const stopped = before && kept.length > 0 && whyStopped(context, name, before, mandateIn(context, before.delegation));
  if (stopped && !adopts) {
    throw refused(
      `the reference is stopped: ${stopped}. Set adopt to let its other keys follow again, with this token as its owner`,
    );
  }
  await bind(context, name, { named, kept });
  const sources = placesOf(kept).map((source) => pathOf(source, context.mountWith));
  const warning = `This token now owns the reference, which continues to take values from ${sources.join(", ")}.`;
  return withWarnings(await status(context, name), kept.length === 0 ? [] : [warning]);
}

/** Makes the request's token the owner of all keys, and gives the secret their values. Throws `LogicalError`. */
async function bind(context: Context, name: string, { named, kept }: ReturnType<typeof changedKeys>): Promise<void> {
  const { others } = context;
  const keys = [...kept, ...named];
  if (keys.length > MAX_KEYS) throw refused(`at most ${MAX_KEYS} keys of a secret may follow others`);
  if (placesOf(keys).length > MAX_SOURCES) throw refused(`a secret may follow at most ${MAX_SOURCES} secrets`);
  const { sources, data } = requireAccess(context, name, keys);
  const metadata = KvRows.of(context).metadata(name);
  if (metadata === undefined) requireCapability(others, "create", data);
  requireUnowned(context, name, named);
  const reference = { keys, delegation: await present(context.delegate, "a request changes a reference")() };
  const stopped = whyStopped(context, name, reference, mandateIn(context, reference.delegation));
  if (stopped !== undefined) throw refused(`this token cannot own the reference: ${stopped}`);
  await store(context, name, reference);
  await checkChains(context, name, named);
  for (const path of sources) others.recordRead(path);
  const comparison = await compare(context, name, keys);
  if (comparison.isDeleted && (metadata?.currentVersion ?? 0) > 0) {
    throw refused("the secret is deleted: undelete or write it first");
  }
  for (const { key } of named) {
    const problem = comparison.problems.get(key);
    if (problem !== undefined) throw refused(`the key ${JSON.stringify(key)} cannot follow: ${problem}`);
  }
  await follow(context, name, reference, comparison);
}

/** Returns the paths of the sources and of the secret. Throws `LogicalError` unless the token may copy between them. */
function requireAccess(context: Scope, name: string, keys: readonly FollowedKey[]) {
  const { others, mount } = context;
  const sources = sourcePaths(context, { keys });
  for (const path of sources) requireCapability(others, "read", { folder: "", name: path, shownAs: path });
  const data = { folder: `${mount.path}data/`, name, shownAs: name };
  if (!isGranted(others, "patch", data)) requireCapability(others, "update", data);
  return { sources, data };
}

/** It keeps its owner, and its job then gives the secret the values that the sources have by now. */
async function restore(
  context: RestoreContext,
  deleted: DeletedRows,
  { path: name = "" }: Captures,
): Promise<readonly string[]> {
  const reference = REFERENCES.require(deleted, name);
  requireSudo(context, name);
  if (referenceOf(context.storage, name) !== undefined) throw nameTaken();
  const { sources } = requireAccess(context, name, reference.keys);
  if (KvRows.of(context).metadata(name) === undefined)
    throw refused("the secret is deleted: restore or write it first");
  requireUnowned(context, name, reference.keys);
  const [moved] = await movedKeys(context, reference.keys);
  if (moved !== undefined)
    throw refused(`the source of the key ${JSON.stringify(moved)} has moved: set the reference anew`, "cannot_return");
  await store(context, name, { ...reference, checkMs: 0 });
  await checkChains(context, name, reference.keys);
  for (const path of sources) context.others.recordRead(path);
  return [];
}

async function store(context: Scope, name: string, reference: Reference): Promise<void> {
  const { storage, mount } = context;
  // A reference that has ended may still be in the lists of its sources.
  const before = REFERENCES.read(storage, name)?.keys ?? [];
  markMount(storage);
  REFERENCES.write(storage, name, reference);
  await reindex(context, { mountUuid: mount.uuid, name }, { before, after: reference.keys });
}

function remove(context: Context, given: Given): LogicalResponse {
  const name = secretKey(given);
  requireSudo(context, name);
  if (referenceOf(context.storage, name) !== undefined) context.trash?.keepAsRemoved(REFERENCES.path(name));
  endReference(context.storage, name);
  return { kind: "empty" };
}

/** Returns the keys that the request sets, and the earlier ones that it does not mention. Throws `LogicalError`. */
function changedKeys(mountAt: TouchContext["mountAt"], before: Reference | undefined, given: Given) {
  const members = given.get("keys")?.members() ?? [];
  if (members.length > 2 * MAX_KEYS) throw invalidField(`at most ${MAX_KEYS} keys of a secret may follow others`);
  const locate = (path: string): Place => {
    checkPath(path);
    const mount = requireVersioned(mountAt(path), path);
    return { mountUuid: mount.uuid, name: checkKey(path.slice(mount.path.length)) };
  };
  const named = members.flatMap(({ key, value }): readonly FollowedKey[] => {
    if (value.isNull()) return [];
    const text = value.asString();
    if (key === "" || text === undefined) throw invalidField("keys maps the names of keys to texts, or to null");
    return [{ key, parts: parseTemplate(text, locate) }];
  });
  const kept = (before?.keys ?? []).filter((old) => members.every(({ key }) => key !== old.key));
  return { named, kept };
}

/** A key has one owner: a rotation, a mirror or a reference. Throws `LogicalError`. */
function requireUnowned({ storage }: Scope, name: string, named: readonly FollowedKey[]): void {
  const rotated = ROTATIONS.read(storage, name)?.key;
  if (named.some(({ key }) => key === rotated)) {
    throw refused(
      `the key ${JSON.stringify(rotated)} has a rotation: rotate the source instead, and end this rotation`,
    );
  }
  const mirror = mirrorOf(storage, name);
  if (mirror !== undefined)
    throw refused(`the link ${mirror.name} fills this folder, so its secrets cannot follow others`);
}

function requireSudo({ others, mount }: Scope, name: string): void {
  requireCapability(others, "sudo", { folder: `${mount.path}references/`, name, shownAs: name });
}

async function status(context: Context, name: string): Promise<LogicalResponse> {
  const { storage, mount, mountWith, others } = context;
  const self = { mountUuid: mount.uuid, name };
  const reference = referenceOf(storage, name);
  const followers: JsonValue[] = [];
  let count = 0;
  for await (const follower of directFollowers(context, self)) {
    count++;
    const folder = `${mountWith(follower.mountUuid)?.mount.path}references/`;
    if (!isGranted(others, "read", { folder, name: follower.name, shownAs: "" })) continue;
    const keys = follower.reference.keys.filter((each) =>
      sourcesOf(each).some((source) => idOf(source) === idOf(self)),
    );
    followers.push({ path: pathOf(follower, mountWith), keys: keys.map(({ key }) => key) });
  }
  if (reference === undefined && count === 0) return { kind: "not-found" };
  const own = reference === undefined ? { keys: [] } : await shownKeys(context, name, reference);
  return { kind: "data", data: { followers, hidden_followers: count - followers.length, ...own } };
}

/** A stopped reference looks at no source, so that its status tells nothing of their values. */
async function shownKeys(
  context: Context,
  name: string,
  reference: Reference,
): Promise<{ readonly [name: string]: JsonValue }> {
  const mandate = mandateIn(context, reference.delegation);
  const stopped = whyStopped(context, name, reference, mandate);
  const comparison = stopped === undefined ? await compare(context, name, reference.keys) : undefined;
  const stateOf = (key: string): string => {
    if (comparison === undefined) return "stopped";
    if (comparison.isDeleted) return "deleted";
    if (comparison.problems.has(key)) return "broken";
    return comparison.lagging.has(key) ? "lagging" : "current";
  };
  const keys = reference.keys.map(({ key, parts }) => ({
    key,
    follows: formatTemplate(parts, context.mountWith),
    state: stateOf(key),
    problem: stopped ?? comparison?.problems.get(key) ?? "",
  }));
  return { keys, ...shownOwner(mandate) };
}
