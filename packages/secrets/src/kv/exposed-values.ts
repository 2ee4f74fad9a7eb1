/** Finds the values of a secret that a past read has returned. Values are compared one by one, whatever their keys. */
import type { JsonNode, PastRead, RowReader } from "@strongroom/logical";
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

function seen(storage: RowReader, name: string, read: PastRead, nowMs: number): readonly Seen[] {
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
    const received = [rotations.findLast((each) => writtenMs(each) <= read.timeMs), next].flatMap((version) =>
      version === undefined ? [] : addedBy(storage, name, version),
    );
    const values = next === undefined ? [...received, ...pendingValue(storage, name)] : received;
    return [{ values, isCertain: true }, ...(before === undefined ? [of(undefined, false)] : [])];
  }
  if (read.version === 0) return [of(before, true), ...soonAfter.map((version) => of(version, false))];
  // A secret that was deleted and created again has other versions under the same numbers.
  return [of(writtenMs(read.version) <= read.timeMs + CLOCK_SKEW_MS ? read.version : undefined, true)];
}

/** The values of a version that its predecessor lacks, or all of them if that is gone. */
function addedBy(storage: RowReader, name: string, version: number): readonly SecretValue[] {
  const earlier = new Set(valuesOf(storage, name, version - 1)?.map(({ digest }) => digest));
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
  const leaves = document.members().flatMap(({ key, value }) => leavesOf(key, value).map((leaf) => ({ ...leaf, key })));
  if (leaves.length > VALUES_MAX) return [{ key: "*", digest: digestOf(document.bytes()) }];
  const secrets = leaves.filter(({ isSetting }) => !isSetting);
  return (secrets.length > 0 ? secrets : leaves).map(({ key, text }) => ({ key, digest: digestOf(text) }));
}

function leavesOf(key: string, node: JsonNode): readonly { readonly text: string; readonly isSetting: boolean }[] {
  if (node.kind === "object") return node.members().flatMap((member) => leavesOf(member.key, member.value));
  if (node.kind === "array") return node.elements().flatMap((element) => leavesOf(key, element));
  const text = node.asString() ?? node.asNumberText() ?? "";
  const isSetting = SETTING_KEY.test(key) && !SECRET_KEY.test(key) && SETTING_VALUE.test(text);
  return text === "" ? [] : [{ text, isSetting }];
}
