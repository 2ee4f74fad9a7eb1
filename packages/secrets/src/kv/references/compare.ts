/** Compares a follower with its sources. It checks no permission. */
import type { JobMemory, JsonNode, StandingScope } from "@strongroom/logical";
import { concatBytes, fromUtf8, utf8 } from "@strongroom/runtime";
import { readableVersion } from "../find-version.ts";
import { KvRows } from "../kv-rows.ts";
import { MAX_VERSION_BYTES } from "../size.ts";
import {
  type CreatedMs,
  type FollowedKey,
  idOf,
  membersOf,
  type Place,
  placesOf,
  type Source,
  sourcesOf,
  type Value,
  valueDigest,
  valueIn,
} from "./reference-rows.ts";
import { pathOf } from "./template.ts";

export interface Comparison {
  /** True if the follower has no version that a read returns. */
  readonly isDeleted: boolean;
  /** The keys, each with the digest of the value that it should have. */
  readonly keys: readonly FollowedKey[];
  /** The keys whose values differ from that. */
  readonly lagging: ReadonlySet<string>;
  /** The reason why a key cannot follow. It keeps its value. */
  readonly problems: ReadonlyMap<string, string>;
  /** The follower's next version, if it needs one. */
  readonly json: Uint8Array | undefined;
}

const TOO_LARGE = `the secret would have more than ${MAX_VERSION_BYTES} bytes`;
const REPLACED = "was deleted, and another secret has its name: to follow that one, set the reference again";

/** The most copies of a document that are in memory while it is compared or written. */
const COPIES = 3;

/** Pauses after each document and each key. A job passes its `memory`, which is charged for what the comparison reads. */
export async function compare(
  scope: StandingScope,
  name: string,
  followed: readonly FollowedKey[],
  memory?: Pick<JobMemory, "draw">,
): Promise<Comparison> {
  const { pacer } = scope.storage;
  const read = async (place: Place): Promise<ReadonlyMap<string, JsonNode> | undefined> => {
    const json = jsonAt(scope, place);
    memory?.draw(COPIES * (json?.length ?? 0));
    await pacer.step();
    return json && membersOf(json);
  };
  const sources = followed.flatMap(sourcesOf);
  const documents = new Map<string, ReadonlyMap<string, Value | undefined> | undefined>();
  const createdMs = new Map<string, CreatedMs>();
  for (const place of placesOf(followed)) {
    const members = await read(place);
    const home = scope.mountWith(place.mountUuid);
    if (home !== undefined) createdMs.set(idOf(place), KvRows.of(home).metadata(place.name)?.createdMs ?? "absent");
    const wanted = new Set(sources.filter((source) => idOf(source) === idOf(place)).map(({ key }) => key));
    documents.set(idOf(place), members && new Map([...wanted].map((key) => [key, valueIn(members.get(key))])));
  }
  const own = await read({ mountUuid: scope.mount.uuid, name });
  const valueAt = (source: Source): Value | undefined => documents.get(idOf(source))?.get(source.key);
  const problems = new Map<string, string>();
  const changes = new Map<string, Uint8Array>();
  let bytes = 0;
  const compareKey = (stored: FollowedKey): FollowedKey => {
    const each = withKnownSources(stored, createdMs);
    const replaced = replacedSource(each, createdMs);
    if (replaced !== undefined) {
      problems.set(each.key, `the source ${pathOf(replaced, scope.mountWith)} ${REPLACED}`);
      return each;
    }
    const lost = sourcesOf(each).find((source) => valueAt(source) === undefined);
    if (lost !== undefined) {
      const lack =
        documents.get(idOf(lost)) === undefined ? "is deleted or absent" : `has no key ${JSON.stringify(lost.key)}`;
      problems.set(each.key, `the source ${pathOf(lost, scope.mountWith)} ${lack}`);
      return each;
    }
    const value = render(each, valueAt, MAX_VERSION_BYTES - bytes);
    bytes += value?.bytes.length ?? 0;
    if (value === undefined) problems.set(each.key, TOO_LARGE);
    const digest = valueDigest(value) ?? each.digest;
    if (value !== undefined && digest !== valueDigest(valueIn(own?.get(each.key)))) changes.set(each.key, value.bytes);
    return { ...each, digest };
  };
  const keys: FollowedKey[] = [];
  for (const each of followed) {
    keys.push(compareKey(each));
    await pacer.step();
  }
  const json = changes.size === 0 ? undefined : withMembers(own, changes);
  memory?.draw(COPIES * (json?.length ?? 0));
  const fits = (json?.length ?? 0) <= MAX_VERSION_BYTES;
  if (!fits) for (const key of changes.keys()) problems.set(key, TOO_LARGE);
  const tooLarge = [...problems].flatMap(([key, problem]) => (problem === TOO_LARGE ? key : []));
  const lagging = new Set([...changes.keys(), ...tooLarge]);
  return {
    isDeleted: own === undefined,
    keys: fits ? keys : followed,
    lagging,
    problems,
    json: fits ? json : undefined,
  };
}

/** A key learns its sources when it is first compared while all their mounts exist. `createdMs` has the present ones by their IDs. */
function withKnownSources(followed: FollowedKey, createdMs: ReadonlyMap<string, CreatedMs>): FollowedKey {
  if (followed.sourcesCreatedMs !== undefined) return followed;
  const times = sourcesOf(followed).map((source) => createdMs.get(idOf(source)));
  return times.every((time) => time !== undefined) ? { ...followed, sourcesCreatedMs: times } : followed;
}

/** Returns a source whose name belongs to another secret by now. */
function replacedSource(followed: FollowedKey, createdMs: ReadonlyMap<string, CreatedMs>): Source | undefined {
  return sourcesOf(followed).find((source, index) => {
    const [known, present] = [followed.sourcesCreatedMs?.[index], createdMs.get(idOf(source))];
    return known !== undefined && typeof present === "number" && known !== present;
  });
}

/** Describes the first key that cannot follow. */
export function faultOf({ problems }: Comparison): string | undefined {
  const [first] = problems;
  return first && `the key ${JSON.stringify(first[0])} keeps its last value: ${first[1]}`;
}

/** Returns undefined if a read of the secret would find nothing. */
export function jsonAt(
  { mountWith, nowMs }: Pick<StandingScope, "mountWith" | "nowMs">,
  { mountUuid, name }: Place,
): Uint8Array | undefined {
  const home = mountWith(mountUuid);
  const rows = home && KvRows.of(home);
  const version = readableVersion(rows?.metadata(name), nowMs);
  return version === undefined ? undefined : rows?.data(name, version);
}

/** Returns undefined if the value would be longer than `room`. */
function render(
  { parts }: FollowedKey,
  valueAt: (source: Source) => Value | undefined,
  room: number,
): Value | undefined {
  let text = "";
  for (const part of parts) {
    if (typeof part === "string") text += part;
    else {
      const value = valueAt(part);
      if (value === undefined || value.bytes.length > room) return undefined;
      if (parts.length === 1 && part.encoding === undefined) return value;
      const plain = value.text ?? fromUtf8(value.bytes);
      text += part.encoding === undefined ? plain : encodeURIComponent(plain.toWellFormed());
    }
    if (text.length > room) return undefined;
  }
  text = text.toWellFormed();
  return { bytes: utf8(JSON.stringify(text)), text };
}

/** Replaces or adds members, and keeps the bytes of the other values. A merge patch would mix objects and drop nulls. */
function withMembers(
  before: ReadonlyMap<string, JsonNode> | undefined,
  changes: ReadonlyMap<string, Uint8Array>,
): Uint8Array {
  const members = new Map([...[...(before ?? [])].map(([key, value]) => [key, value.bytes()] as const), ...changes]);
  const encoded = [...members].flatMap(([key, value], i) => [
    utf8(`${i === 0 ? "" : ","}${JSON.stringify(key)}:`),
    value,
  ]);
  return concatBytes([utf8("{"), ...encoded, utf8("}")]);
}
