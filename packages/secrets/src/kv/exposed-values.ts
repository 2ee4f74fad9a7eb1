/** Finds the values of a secret that a past read has returned, or a write has sent. Values are compared one by one, whatever their keys. */
import type {
  AuthoredPage,
  AuthoredVersion,
  AuthorTest,
  FlowEnd,
  JsonNode,
  PastRead,
  WalkedStorage,
} from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import {
  CLOCK_SKEW_MS,
  digestOf,
  type ExposedKind,
  type Secret,
  type SecretValue,
  type Seen,
} from "../common/exposures.ts";
import { readableVersion } from "./find-version.ts";
import { innerPasswords } from "./inner-passwords.ts";
import { KvRows, UPGRADED } from "./kv-rows.ts";
import { MAX_DEPTH } from "./references/chains.ts";
import { ROTATIONS } from "./rotation-row.ts";
import { authorOfVersion, decodeAuthors, NO_AUTHORS, type WriteOperation } from "./version-authors.ts";
import { type VersionList, versionLists } from "./version-lists.ts";

/** A larger secret is compared as a whole, which bounds the row of its digests. */
const VALUES_MAX = 10_000;
/** Settings that stay when a password changes. They would keep every secret due for ever. */
const SETTING_KEY = /(?:^|[_.-])(?:user|username|host|hostname|port|database|dbname|db_name|region|ttl)$/i;
const SECRET_KEY = /pass|pwd|secret|token|key/i;
const SETTING_VALUE = /^[\w.@-]{1,253}$/;
/** The values between two chances to pause, and the characters of a follower that are searched for them. */
const PART = 256;
const SEARCHED_A_PART = 1024 * 1024;
/** A value can have dozens of readings of its password. */
const PARSED_A_PART = 8;
const PAUSE: unique symbol = Symbol("pause");
/** The operations whose values come from their client. Those of a rotation, a copy, a recovery or a proposer's revert do not. */
const SENT: Readonly<Record<string, PastRead["written"]>> = {
  create: "whole",
  update: "whole",
  restore: "whole",
  patch: "patch",
};
const GONE: ReadVersion = { version: undefined, isCertain: false };

type Stored = Pick<Secret, "storage" | "name">;

interface ReadVersion {
  readonly version: number | undefined;
  readonly isCertain: boolean;
}

interface Leaf {
  /** The member of the secret in which the value lies, at any depth. */
  readonly key: string;
  readonly node: JsonNode;
  readonly text: string;
  readonly isSetting: boolean;
}

export const EXPOSED_PLAIN: ExposedKind = {
  prefix: "",
  folders: ["plain/"],
  current,
  seen,
  rotatePath: () => undefined,
};

export const EXPOSED_VERSIONED: ExposedKind = {
  prefix: "data/",
  // A secret from before the mount had versions has no metadata until it is written.
  folders: ["metadata/", "plain/"],
  formerName: (path, { options }) => (options.get(UPGRADED) === "true" ? path : undefined),
  current,
  seen,
  restorable,
  authors: authoredBelow,
  rotatePath(storage, name, keys) {
    const key = ROTATIONS.read(storage, name)?.key;
    return key && keys.includes(key) ? `rotate/${name}` : undefined;
  },
};

function* current(secret: Secret): Generator<readonly SecretValue[]> {
  const version = currentVersion(secret);
  if (version === undefined) return;
  yield* valuesOf(secret, version);
  yield pendingValue(secret);
}

function* restorable(secret: Stored): Generator<readonly SecretValue[]> {
  for (const version of historyOf(secret).versions.toReversed()) yield* valuesOf(secret, version);
}

/** Yields the values of all versions, or those of some keys. */
function* kept(secret: Secret, keys?: readonly string[]): Generator<readonly SecretValue[]> {
  const wanted = keys && new Set([...keys, "*"]);
  for (const parts of secret.keptValues ? [[secret.keptValues]] : [restorable(secret), [pendingValue(secret)]])
    for (const part of parts) yield wanted ? part.filter(({ key }) => wanted.has(key)) : part;
}

async function* authoredBelow(
  storage: WalkedStorage,
  folder: string,
  selects: AuthorTest,
): AsyncGenerator<AuthoredPage> {
  for await (const page of versionLists(storage, folder)) {
    const secrets = page
      .filter(({ authors }) => authors.some(selects))
      .map((list) => ({ path: `data/${folder}${list.below}`, versions: sentVersions(list, selects) }));
    yield { examined: page.length, secrets };
  }
}

function sentVersions({ first, createdMs, authors }: VersionList, selects: AuthorTest): readonly AuthoredVersion[] {
  return createdMs.flatMap((timeMs, at) => {
    const author = authorOfVersion(authors, first + at);
    if (author === undefined || !Object.hasOwn(SENT, author.operation) || !selects(author)) return [];
    return { version: first + at, timeMs, written: SENT[author.operation] };
  });
}

function* seen(secret: Secret, read: PastRead): Generator<Seen> {
  if (read.at !== undefined) yield* seenElsewhere(secret, read, read.at);
  else if (read.through !== undefined) yield* seenThrough(secret, read, read.through);
  else if (read.isWebhook) yield* seenByWebhook(secret, read);
  else yield* seenHere(secret, read);
}

function* seenHere(secret: Secret, read: PastRead): Generator<Seen> {
  const isKnown = ({ key }: Leaf): boolean => read.keys?.includes(key) ?? true;
  // A proposer's change is audited as a write of the whole secret. Only its version says what the client has sent.
  const authors = read.written === "whole" && read.version > 0 ? historyOf(secret).metadata?.authors : undefined;
  const { operation } = authorOfVersion(decodeAuthors(authors ?? NO_AUTHORS), read.version) ?? {};
  for (const { version, isCertain } of versionsRead(secret, read)) {
    // Without the version that was read, any kept value may be an old one.
    if (version === undefined) yield* asSeen(kept(secret), false);
    else if (read.written === "patch" || operation === "patch")
      yield* asSeen(addedBy(secret, version), isCertain && hasData(secret, version - 1));
    else if (operation !== "revert") yield* asSeen(valuesOf(secret, version, isKnown), isCertain);
  }
}

/** Compares the secret with what a read of another one has returned. If that is gone, all that it may have taken counts. */
function* seenElsewhere(secret: Secret, whole: PastRead, at: NonNullable<PastRead["at"]>): Generator<Seen> {
  const read = { ...whole, at: undefined };
  const stored = storedAt(secret, at);
  const other = stored && { ...secret, ...stored, keptValues: undefined };
  const { keys } = at.following ?? at.promoted ?? {};
  const isTaken = ({ key }: Leaf): boolean => keys?.includes(key) ?? true;
  // Such a read names no version of that secret, so it is enough that the secret exists.
  const asked = read.through || read.isWebhook ? { timeMs: secret.nowMs, version: 0 } : read;
  if (other === undefined || versionsRead(other, asked).includes(GONE)) return yield* asSeen(kept(secret, keys), false);
  const [known, certain] = [new Set<string>(), new Set<string>()];
  for (const part of seen(other, read)) {
    for (const { digest } of part.values) (part.isCertain ? certain : known).add(digest);
    yield part;
  }
  if (at.following === undefined) return;
  yield* asSeen(containing(secret, isTaken, { source: other, digests: certain }), true);
  yield* asSeen(containing(secret, isTaken, { source: other, digests: known }), false);
}

function storedAt({ mountWith }: Secret, { mountUuid, path }: FlowEnd): Stored | undefined {
  const { storage, mount } = mountWith?.(mountUuid) ?? {};
  const { prefix } = mount?.options.get("version") === "2" ? EXPOSED_VERSIONED : EXPOSED_PLAIN;
  return storage && { storage, name: path.slice(prefix.length) };
}

/** Yields the values of a follower that have one of these values of its source inside, if those are few. */
function* containing(
  follower: Secret,
  isTaken: (leaf: Leaf) => boolean,
  { source, digests }: { readonly source: Stored; readonly digests: ReadonlySet<string> },
): Generator<readonly SecretValue[]> {
  if (digests.size === 0 || digests.size > PART) return;
  const forms = new Set<string>();
  const { metadata, versions } = historyOf(source);
  for (const version of versions.filter((each) => metadata?.versions.get(each)?.destroyed === false)) {
    for (const leaf of leavesOf(KvRows.reader(source.storage).document(source.name, version))) {
      if (leaf === PAUSE) yield [];
      else if (digests.has(digestOf(leaf.text))) for (const form of formsOf(leaf)) forms.add(form);
    }
  }
  const holds = (leaf: Leaf): boolean => isTaken(leaf) && [...forms].some((form) => leaf.text.includes(form));
  for (const version of historyOf(follower).versions) yield* valuesOf(follower, version, holds, 1);
}

function* seenByWebhook(secret: Secret, { timeMs }: PastRead): Generator<Seen> {
  const { versions, writtenMs } = historyOf(secret);
  const rotations = writtenBy(secret, "rotate");
  const next = rotations.find((each) => writtenMs(each) > timeMs);
  for (const version of [rotations.findLast((each) => writtenMs(each) <= timeMs), next]) {
    if (version !== undefined) yield* asSeen(addedBy(secret, version), true);
  }
  if (next === undefined) yield { values: pendingValue(secret), isCertain: true };
  if (!versions.some((each) => writtenMs(each) <= timeMs)) yield* asSeen(kept(secret), false);
}

/** The follower's version shows which values it had. If that is gone, it may have had those of the source at that time. */
function* seenThrough(source: Secret, read: PastRead, through: NonNullable<PastRead["through"]>): Generator<Seen> {
  const { follower: place, keys, untilMs } = through;
  const follower = storedAt(source, place);
  const isTaken = ({ key }: Leaf): boolean => keys?.includes(key) ?? true;
  const atRead = versionsRead(source, { timeMs: Math.min(read.timeMs, untilMs), version: 0 });
  // Once the source's version of that time is gone, a taken value may be under any key, or inside another text.
  const formsIn = (leaf: Leaf): readonly string[] =>
    atRead.includes(GONE) ? formsOf(leaf, innerPasswords(leaf.text)) : isTaken(leaf) ? formsOf(leaf) : [];
  for (const { version, isCertain } of follower ? versionsRead(follower, read) : [GONE]) {
    if (follower && version !== undefined) yield* asSeen(heldBy(follower, version, source, formsIn), isCertain);
    else
      for (const then of atRead)
        yield* asSeen(then === GONE ? kept(source) : valuesOf(source, then.version, isTaken), false);
  }
}

/** Yields the values of the source's versions that a version of a follower has, as a whole or in a form inside a text. */
function* heldBy(
  follower: Stored,
  version: number,
  source: Stored,
  formsIn: (leaf: Leaf) => readonly string[],
): Generator<readonly SecretValue[]> {
  const texts = new Set<string>();
  for (const leaf of leavesOf(KvRows.reader(follower.storage).document(follower.name, version))) {
    if (leaf === PAUSE) yield [];
    else texts.add(leaf.text);
  }
  const all = [...texts].join("\n");
  const isHeld = (leaf: Leaf): boolean => texts.has(leaf.text) || formsIn(leaf).some((form) => all.includes(form));
  const partLength = Math.min(PARSED_A_PART, Math.ceil(SEARCHED_A_PART / (all.length + 1)));
  for (const each of historyOf(source).versions) yield* valuesOf(source, each, isHeld, partLength);
}

/** A text has a value as it is or as part of JSON, and each reference of a chain may percent-encode it. */
function formsOf({ text, node }: Leaf, parts: readonly string[] = []): readonly string[] {
  const inJson = node.kind === "string" ? fromUtf8(node.bytes().subarray(1, -1)) : text;
  let forms = [text, inJson, ...parts].map((form) => form.toWellFormed());
  for (let depth = 0; depth < MAX_DEPTH; depth++) forms = [...new Set([...forms, ...forms.map(encodeURIComponent)])];
  return forms;
}

/** Returns the versions that a read may have returned. `GONE` stands for one that is destroyed or dropped. */
function versionsRead(secret: Stored, read: Pick<PastRead, "timeMs" | "version">): readonly ReadVersion[] {
  const { metadata, versions, writtenMs } = historyOf(secret);
  const ifKept = (version: number | undefined, isCertain: boolean): ReadVersion =>
    version !== undefined && metadata?.versions.get(version)?.destroyed === false ? { version, isCertain } : GONE;
  const latestMs = read.timeMs + CLOCK_SKEW_MS;
  // A secret that was deleted and created again has other versions under the same numbers.
  if (read.version > 0) return [ifKept(writtenMs(read.version) <= latestMs ? read.version : undefined, true)];
  const before = versions.findLast((each) => writtenMs(each) <= read.timeMs);
  const soonAfter = versions.filter((each) => writtenMs(each) > read.timeMs && writtenMs(each) <= latestMs);
  return [ifKept(before, true), ...soonAfter.map((version) => ifKept(version, false))];
}

function historyOf({ storage, name }: Stored) {
  const metadata = KvRows.reader(storage).metadata(name);
  const writtenMs = (version: number): number => metadata?.versions.get(version)?.createdMs ?? Number.POSITIVE_INFINITY;
  return { metadata, writtenMs, versions: metadata?.versions.versions().toSorted((a, b) => a - b) ?? [] };
}

function hasData(secret: Stored, version: number): boolean {
  return historyOf(secret).metadata?.versions.get(version)?.destroyed === false;
}

function writtenBy(secret: Stored, operation: WriteOperation): readonly number[] {
  const { metadata, versions } = historyOf(secret);
  const authors = decodeAuthors(metadata?.authors ?? NO_AUTHORS);
  return versions.filter((each) => authorOfVersion(authors, each)?.operation === operation);
}

function currentVersion({ storage, name, nowMs }: Secret): number | undefined {
  return readableVersion(KvRows.reader(storage).metadata(name), nowMs);
}

function* asSeen(parts: Iterable<readonly SecretValue[]>, isCertain: boolean): Generator<Seen> {
  for (const values of parts) yield { values, isCertain };
}

/** The values of a version that its predecessor lacks, or all of them if that is gone. */
function* addedBy(secret: Stored, version: number): Generator<readonly SecretValue[]> {
  const earlier = new Set<string>();
  for (const part of valuesOf(secret, version - 1)) {
    for (const { digest } of part) earlier.add(digest);
    yield [];
  }
  for (const part of valuesOf(secret, version)) yield part.filter(({ digest }) => !earlier.has(digest));
}

/** The value that a webhook may have received, and that will become a version. */
function pendingValue({ storage, name }: Stored): readonly SecretValue[] {
  const row = ROTATIONS.read(storage, name);
  return row?.pending === undefined ? [] : [{ key: row.key, digest: digestOf(row.pending.value) }];
}

/** Yields the selected values of a version in parts, and nothing if it was destroyed or dropped. */
export function* valuesOf(
  { storage, name }: Stored,
  version: number | undefined,
  selects: (leaf: Leaf) => boolean = () => true,
  partLength: number = PART,
): Generator<readonly SecretValue[]> {
  const rows = KvRows.reader(storage);
  if (version === undefined || rows.metadata(name)?.versions.get(version)?.destroyed !== false) return;
  const document = rows.document(name, version);
  const leaves: Leaf[] = [];
  for (const leaf of leavesOf(document)) {
    if (leaf === PAUSE) yield [];
    else leaves.push(leaf);
  }
  const secrets = leaves.filter(({ isSetting }) => !isSetting);
  const compared = secrets.length > 0 ? secrets : leaves;
  const looksInside = leaves.length <= PART;
  const length = looksInside ? Math.min(partLength, PARSED_A_PART) : partLength;
  for (let at = 0; at < compared.length; at += length) {
    const part = compared.slice(at, at + length).filter(selects);
    if (leaves.length <= VALUES_MAX) yield part.flatMap((leaf) => valuesIn(leaf, looksInside));
    else if (part.length === 0) yield [];
    else return yield [{ key: "*", digest: digestOf(document.bytes()) }];
  }
}

/** A password inside a URL or a connection string counts by itself too. */
function valuesIn({ key, text }: Leaf, looksInside: boolean): readonly SecretValue[] {
  const inner = looksInside ? innerPasswords(text) : [];
  const within = digestOf(text);
  return [{ key, digest: within }, ...inner.map((one) => ({ key, digest: digestOf(one), within }))];
}

/** Yields the texts and numbers of a document, and `PAUSE` after each part of the work. */
function* leavesOf(document: JsonNode): Generator<Leaf | typeof PAUSE> {
  let visited = 0;
  /** `hasSettingKey` is about the innermost key. */
  function* visit(key: string, node: JsonNode, hasSettingKey: boolean): Generator<Leaf | typeof PAUSE> {
    if (visited++ % PART === 0) yield PAUSE;
    if (node.kind === "object")
      for (const member of node.members()) yield* visit(key, member.value, isSettingKey(member.key));
    else if (node.kind === "array") for (const element of node.elements()) yield* visit(key, element, hasSettingKey);
    else {
      const text = node.asString() ?? node.asNumberText() ?? "";
      if (text !== "") yield { key, node, text, isSetting: hasSettingKey && SETTING_VALUE.test(text) };
    }
  }
  yield PAUSE;
  for (const { key, value } of document.members()) yield* visit(key, value, isSettingKey(key));
}

function isSettingKey(key: string): boolean {
  return SETTING_KEY.test(key) && !SECRET_KEY.test(key);
}
