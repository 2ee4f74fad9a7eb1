/** Finds the values of a secret that a past read has returned. Values are compared one by one, whatever their keys. */
import type { JsonNode, LogicalStorage, PastRead, RowReader } from "@strongroom/logical";
import { CLOCK_SKEW_MS, digestOf, type ExposedKind, type SecretValue, type Seen } from "../common/exposures.ts";
import { readableVersion } from "./changes.ts";
import { KvRows, UPGRADED } from "./kv-rows.ts";
import { ROTATIONS } from "./rotation-row.ts";
import { createdBy, decodeAuthors } from "./version-authors.ts";

/** A larger secret is compared as a whole, which bounds the row of its digests. */
const VALUES_MAX = 10_000;
/** Settings that stay when a password changes. They would keep every secret due for ever. */
const SETTING_KEY = /(?:^|[_.-])(?:user|username|host|hostname|port|database|dbname|db_name|region|ttl)$/i;
const SECRET_KEY = /pass|pwd|secret|token|key/i;
const SETTING_VALUE = /^[\w.@-]{1,253}$/;

export const EXPOSED_PLAIN: ExposedKind = {
  prefix: "",
  current,
  seen,
  rotatePath: () => undefined,
};

export const EXPOSED_VERSIONED: ExposedKind = {
  prefix: "data/",
  formerName: (path, { options }) => (options.get(UPGRADED) === "true" ? path : undefined),
  current,
  seen,
  rotatePath(storage, name, keys) {
    const key = ROTATIONS.read(storage, name)?.key;
    return key && keys.includes(key) ? `rotate/${name}` : undefined;
  },
};

function current(storage: RowReader, name: string, nowMs: number): readonly SecretValue[] {
  const version = readableVersion(KvRows.reader(storage).metadata(name), nowMs);
  return version === undefined ? [] : [...(valuesOf(storage, name, version) ?? []), ...pendingValue(storage, name)];
}

async function* seen(storage: LogicalStorage, name: string, read: PastRead, nowMs: number): AsyncGenerator<Seen> {
  const metadata = KvRows.reader(storage).metadata(name);
  const writtenMs = (version: number): number => metadata?.versions.get(version)?.createdMs ?? Number.POSITIVE_INFINITY;
  const versions = metadata?.versions.versions().toSorted((a, b) => a - b) ?? [];
  const [before, soonAfter] = [
    versions.findLast((each) => writtenMs(each) <= read.timeMs),
    versions.filter((each) => writtenMs(each) > read.timeMs && writtenMs(each) <= read.timeMs + CLOCK_SKEW_MS),
  ];
  // Without the version that was read, any current value may be an old one.
  const of = (version: number | undefined, isCertain: boolean): Seen => {
    const values = version === undefined ? undefined : valuesOf(storage, name, version);
    return values === undefined ? { values: current(storage, name, nowMs), isCertain: false } : { values, isCertain };
  };
  if (read.isWebhook) {
    const authors = decodeAuthors(metadata?.authors ?? new Uint8Array(0));
    const rotations = versions.filter((each) => createdBy(authors, each)["created_by"]?.["operation"] === "rotate");
    const next = rotations.find((each) => writtenMs(each) > read.timeMs);
    for (const version of [rotations.findLast((each) => writtenMs(each) <= read.timeMs), next]) {
      if (version !== undefined) yield { values: await addedBy(storage, name, version), isCertain: true };
    }
    if (next === undefined) yield { values: pendingValue(storage, name), isCertain: true };
    if (before === undefined) yield of(undefined, false);
  } else if (read.version === 0) {
    yield of(before, true);
    for (const version of soonAfter) yield of(version, false);
  } else {
    // A secret that was deleted and created again has other versions under the same numbers.
    yield of(writtenMs(read.version) <= read.timeMs + CLOCK_SKEW_MS ? read.version : undefined, true);
  }
}

/** The values of a version that its predecessor lacks, or all of them if that is gone. */
async function addedBy(storage: LogicalStorage, name: string, version: number): Promise<readonly SecretValue[]> {
  const earlier = new Set(valuesOf(storage, name, version - 1)?.map(({ digest }) => digest));
  await storage.pacer.step();
  return valuesOf(storage, name, version)?.filter(({ digest }) => !earlier.has(digest)) ?? [];
}

/** The value that a webhook may have received, and that will become a version. */
function pendingValue(storage: RowReader, name: string): readonly SecretValue[] {
  const row = ROTATIONS.read(storage, name);
  return row?.pending === undefined ? [] : [{ key: row.key, digest: digestOf(row.pending.value) }];
}

/** Undefined if the version was destroyed or dropped. */
function valuesOf(storage: RowReader, name: string, version: number): readonly SecretValue[] | undefined {
  const rows = KvRows.reader(storage);
  if (rows.metadata(name)?.versions.get(version)?.destroyed !== false) return undefined;
  const document = rows.document(name, version);
  const leaves: Leaf[] = [];
  for (const { key, value } of document.members()) addLeaves(leaves, key, value, isSettingKey(key));
  if (leaves.length > VALUES_MAX) return [{ key: "*", digest: digestOf(document.bytes()) }];
  const secrets = leaves.filter(({ isSetting }) => !isSetting);
  return (secrets.length > 0 ? secrets : leaves).map(({ key, text }) => ({ key, digest: digestOf(text) }));
}

interface Leaf {
  /** The member of the secret in which the value lies, at any depth. */
  readonly key: string;
  readonly text: string;
  readonly isSetting: boolean;
}

/** Stops once there are more than `VALUES_MAX`. `hasSettingKey` is about the innermost key. */
function addLeaves(leaves: Leaf[], key: string, node: JsonNode, hasSettingKey: boolean): void {
  if (leaves.length > VALUES_MAX) return;
  if (node.kind === "object")
    for (const member of node.members()) addLeaves(leaves, key, member.value, isSettingKey(member.key));
  else if (node.kind === "array") for (const element of node.elements()) addLeaves(leaves, key, element, hasSettingKey);
  else {
    const text = node.asString() ?? node.asNumberText() ?? "";
    if (text !== "") leaves.push({ key, text, isSetting: hasSettingKey && SETTING_VALUE.test(text) });
  }
}

function isSettingKey(key: string): boolean {
  return SETTING_KEY.test(key) && !SECRET_KEY.test(key);
}
