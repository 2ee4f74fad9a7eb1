/** Compares a follower with its sources. It checks no permission. */
import { type JsonNode, parseJson, STORED_JSON_LIMITS, type StandingScope } from "@strongroom/logical";
import { concatBytes, fromUtf8, utf8 } from "@strongroom/runtime";
import { readableVersion } from "../changes.ts";
import { KvRows } from "../kv-rows.ts";
import { MAX_VERSION_BYTES } from "../size.ts";
import {
  type FollowedKey,
  idOf,
  memberOf,
  type Place,
  placesOf,
  type Source,
  sourcesOf,
  valueDigest,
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

export function compare(scope: StandingScope, name: string, followed: readonly FollowedKey[]): Comparison {
  const own = documentAt(scope, { mountUuid: scope.mount.uuid, name });
  const documents = new Map(placesOf(followed).map((place) => [idOf(place), documentAt(scope, place)]));
  const valueAt = (source: Source): JsonNode | undefined => memberOf(documents.get(idOf(source)), source.key);
  const problems = new Map<string, string>();
  const changes = new Map<string, Uint8Array>();
  let bytes = 0;
  const keys = followed.map((each): FollowedKey => {
    const lost = sourcesOf(each).find((source) => valueAt(source) === undefined);
    if (lost !== undefined) {
      const lack =
        documents.get(idOf(lost)) === undefined ? "is deleted or absent" : `has no key ${JSON.stringify(lost.key)}`;
      problems.set(each.key, `the source ${pathOf(lost, scope.mountWith)} ${lack}`);
      return each;
    }
    const value = render(each, valueAt, MAX_VERSION_BYTES - bytes);
    bytes += value?.bytes().length ?? 0;
    if (value === undefined) problems.set(each.key, TOO_LARGE);
    const digest = valueDigest(value) ?? each.digest;
    if (value !== undefined && digest !== valueDigest(memberOf(own, each.key))) changes.set(each.key, value.bytes());
    return { ...each, digest };
  });
  const json = changes.size === 0 ? undefined : withMembers(own, changes);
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

/** Describes the first key that cannot follow. */
export function faultOf({ problems }: Comparison): string | undefined {
  const [first] = problems;
  return first && `the key ${JSON.stringify(first[0])} keeps its last value: ${first[1]}`;
}

/** Returns undefined if a read of the secret would find nothing. */
function documentAt({ mountWith, nowMs }: StandingScope, { mountUuid, name }: Place): JsonNode | undefined {
  const home = mountWith(mountUuid);
  const rows = home && KvRows.of(home);
  const version = readableVersion(rows?.metadata(name), nowMs);
  return version === undefined ? undefined : rows?.document(name, version);
}

/** Returns undefined if the value would be longer than `room`. */
function render(
  { parts }: FollowedKey,
  valueAt: (source: Source) => JsonNode | undefined,
  room: number,
): JsonNode | undefined {
  let text = "";
  for (const part of parts) {
    if (typeof part === "string") text += part;
    else {
      const value = valueAt(part);
      if (value === undefined || value.bytes().length > room) return undefined;
      if (parts.length === 1 && part.encoding === undefined) return value;
      const plain = value.asString() ?? fromUtf8(value.bytes());
      text += part.encoding === undefined ? plain : encodeURIComponent(plain.toWellFormed());
    }
    if (text.length > room) return undefined;
  }
  return parseJson(utf8(JSON.stringify(text.toWellFormed())), STORED_JSON_LIMITS).root;
}

/** Replaces or adds members, and keeps the bytes of the other values. A merge patch would mix objects and drop nulls. */
function withMembers(document: JsonNode | undefined, changes: ReadonlyMap<string, Uint8Array>): Uint8Array {
  const before = document?.isObject() ? document.members() : [];
  const members = new Map([...before.map(({ key, value }) => [key, value.bytes()] as const), ...changes]);
  const encoded = [...members].flatMap(([key, value], i) => [
    utf8(`${i === 0 ? "" : ","}${JSON.stringify(key)}:`),
    value,
  ]);
  return concatBytes([utf8("{"), ...encoded, utf8("}")]);
}
