/** The rows of references; see docs/formats/kv.md. */
import {
  type Delegation,
  type JsonNode,
  type LogicalStorage,
  NamedRows,
  parseJson,
  type RowReader,
  STORED_JSON_LIMITS,
} from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { digestOf } from "../links/link-rows.ts";

/** A secret in a mount of the namespace. */
export interface Place {
  readonly mountUuid: string;
  readonly name: string;
}

export interface FollowerPlace extends Place {
  /** The path that its mount had then, which nothing else records once the mount is disabled. A stored row may lack it. */
  readonly mountPath?: string | undefined;
}

export interface Source extends Place {
  readonly key: string;
  readonly encoding?: "url";
}

export type Part = Source | string;

export interface FollowedKey {
  readonly key: string;
  /** A source alone gives its value with its type. Otherwise the parts are joined to a text. */
  readonly parts: readonly Part[];
  /** The `valueDigest` of the value that the key has last taken from its sources. */
  readonly digest?: string | undefined;
  /** When each of `sourcesOf` was created. A move, a copy and a restore keep that time, unlike a new secret of the name. */
  readonly sourcesCreatedMs?: readonly CreatedMs[] | undefined;
}

/** `absent`: the source of an earlier release's reference was deleted before the reference had learnt the time. */
export type CreatedMs = number | "absent";

/** The keys of one secret that follow other secrets. */
export interface Reference {
  readonly keys: readonly FollowedKey[];
  readonly delegation: Delegation;
  /** The time at which the job compares the secret with its sources. */
  readonly checkMs?: number | undefined;
  /** The reference is removed, and the job has yet to take it out of the lists of its sources. */
  readonly isEnded?: true;
}

export const REFERENCES: NamedRows<Reference> = new NamedRows({ folder: "references/", noun: "reference", format: 1 });
/** The secrets that may follow a source. Their own rows decide, since a disabled mount cannot remove its entries. */
export const FOLLOWERS: NamedRows<{ readonly places: readonly FollowerPlace[] }> = new NamedRows({
  folder: "reference-followers/",
  noun: "secret",
  format: 1,
});
/** The sources whose followers lack a change. `changes` tells the job whether the source was written again meanwhile. */
export const CHANGED: NamedRows<{ readonly changes: number }> = new NamedRows({
  folder: "reference-queue/",
  noun: "secret",
  format: 1,
});

export function referenceOf(storage: RowReader, name: string): Reference | undefined {
  const reference = REFERENCES.read(storage, name);
  return reference?.isEnded ? undefined : reference;
}

/** The part that a secret has in references. */
export interface Ties {
  /** Set if keys of the secret follow other secrets. */
  readonly reference: Reference | undefined;
  readonly isSource: boolean;
}

/** Wakes the jobs for a changed secret, in the transaction of the change. */
export function wakeReferences(storage: LogicalStorage, name: string): Ties {
  const isSource = storage.get(FOLLOWERS.path(name)) !== undefined;
  if (isSource) CHANGED.write(storage, name, { changes: (CHANGED.read(storage, name)?.changes ?? 0) + 1 });
  const reference = referenceOf(storage, name);
  if (reference !== undefined && reference.checkMs !== 0) REFERENCES.write(storage, name, { ...reference, checkMs: 0 });
  return { reference, isSource };
}

/** The secret's values stay. */
export function endReference(storage: LogicalStorage, name: string): void {
  const reference = referenceOf(storage, name);
  if (reference !== undefined) REFERENCES.write(storage, name, { ...reference, checkMs: 0, isEnded: true });
}

export function sourcesOf({ parts }: Pick<FollowedKey, "parts">): readonly Source[] {
  return parts.filter((part) => typeof part !== "string");
}

/** The secrets that the keys follow, each once. */
export function placesOf(keys: readonly FollowedKey[]): readonly Place[] {
  const places = keys.flatMap(sourcesOf).map(({ mountUuid, name }) => ({ mountUuid, name }));
  return [...new Map(places.map((place) => [idOf(place), place])).values()];
}

export function idOf({ mountUuid, name }: Place): string {
  return `${mountUuid}/${name}`;
}

/** A member of a secret. Unlike a `JsonNode`, it does not keep the parsed document in memory. */
export interface Value {
  /** Its JSON text. */
  readonly bytes: Uint8Array;
  /** Set if it is a string. */
  readonly text: string | undefined;
}

/** Identifies a value. A text has the same digest with any escapes, since clients encode what they have read anew. */
export function valueDigest(value: Value | undefined): string | undefined {
  return value && digestOf(value.text === undefined ? fromUtf8(value.bytes) : JSON.stringify(value.text));
}

/** Returns the members of a secret's JSON by their keys. */
export function membersOf(json: Uint8Array): ReadonlyMap<string, JsonNode> {
  const members = parseJson(json, STORED_JSON_LIMITS).object()?.members() ?? [];
  return new Map(members.map(({ key, value }) => [key, value]));
}

export function valueIn(node: JsonNode | undefined): Value | undefined {
  return node && { bytes: node.bytes(), text: node.asString() };
}
