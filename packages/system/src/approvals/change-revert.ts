/**
 * The secrets of a change that go back to an earlier version. The server takes the values from that version, so a held revert has
 * none, and its author need not be able to read them. It compares versions only, so its outcome tells of no value.
 */
import { inNamespace } from "@strongroom/core/common";
import type { BatchWrite } from "@strongroom/core/endpoint";
import { engineContextOf } from "@strongroom/core/pipeline";
import { membersOf } from "@strongroom/json";
import { denied, type JsonNode, parseJson, RawJson, STORED_JSON_LIMITS } from "@strongroom/logical";
import { type SecretEdit, writeBody } from "./change-body.ts";
import { type Entry, keyEntry } from "./compared-write.ts";
import { aclAt, mayReadSecret, type SecretPlace, type SecretScope, type StoredVersion } from "./secret-place.ts";

/** `revertTo` is 0 for a deletion, and the current version if that is deleted. */
export type Revert = SecretEdit & { readonly revertTo: number };

export function isRevert(edit: SecretEdit): edit is Revert {
  return edit.revertTo !== undefined;
}

/** The write of a client that only proposes has no values until it is held, since the limits of a change would measure them. */
export function revertWrite(
  scope: SecretScope,
  place: SecretPlace,
  edit: Revert,
  { mayPropose, isHeld }: { readonly mayPropose: boolean; readonly isHeld: boolean },
): BatchWrite {
  const { path, version, revertTo } = edit;
  const isReader = mayTake(scope, place, edit);
  const needs = revertTo === version ? "read and undelete it" : "read its versions";
  const refusal =
    isReader || mayPropose ? undefined : denied(`to revert a secret, its author must be able to ${needs}`);
  const json = refusal === undefined && (isReader || isHeld) ? earlierJson(scope, place, edit) : undefined;
  const body = writeBody(json ? new RawJson(json) : {}, version);
  const summary = { isRevert: true, isBlind: !isReader } as const;
  return { path, operation: revertTo === 0 ? "delete" : "update", body, refusal, summary };
}

export function conflictOfRevert(
  scope: SecretScope,
  place: SecretPlace,
  edit: Revert,
  current: StoredVersion,
): string | undefined {
  const { version, createdTime, revertTo } = edit;
  const { name } = place;
  if (current.version === 0) return `${name}: it was deleted`;
  if (current.version > version) return `${name}: it has the later version ${current.version}`;
  if (current.version !== version || current.createdTime !== createdTime) return `${name}: it was replaced`;
  const isDeleted = current.values === undefined;
  if (isDeleted !== (revertTo === version)) return `${name}: it was ${isDeleted ? "deleted" : "undeleted"}`;
  if (revertTo === 0 || earlierJson(scope, place, edit) !== undefined) return undefined;
  return `${name}: version ${revertTo} is deleted or no longer kept`;
}

/** Compares the stored values with those that the revert brings back. A client that could not get those learns only their keys. */
export function revertEntries(
  scope: SecretScope,
  place: SecretPlace,
  edit: Revert,
  stored: ReadonlyMap<string, JsonNode>,
): readonly Entry[] {
  const json = earlierJson(scope, place, edit);
  const earlier = membersOf(json && parseJson(json, STORED_JSON_LIMITS).root);
  const keys = [...new Set([...earlier.keys(), ...stored.keys()])];
  if (mayReadSecret(scope, place) && !mayTake(scope, place, edit)) {
    const kindOf = (key: string): Entry["kind"] =>
      stored.has(key) ? (earlier.has(key) ? "changed" : "removed") : "added";
    return keys.map((name) => ({ name, kind: kindOf(name), before: undefined, after: undefined }));
  }
  return keys.map((key) => keyEntry(key, stored.get(key), earlier.get(key)));
}

/** True if the client could get the earlier values by hand. */
function mayTake(scope: SecretScope, place: SecretPlace, { version, revertTo }: Revert): boolean {
  if (!mayReadSecret(scope, place) || (revertTo > 0 && !mayReadSecret(scope, place, revertTo))) return false;
  if (revertTo !== version) return true;
  const { mount, backend, match } = place.object.target;
  const path = `${mount.path}${backend.changeLog?.versions?.undeletedAt}${match?.captures.get("path")}`;
  return aclAt(scope, place).check({ path, operation: "update" }).outcome === "allowed";
}

/** Of the deleted versions it returns only the current one, whose deletion the revert undoes. */
function earlierJson(scope: SecretScope, place: SecretPlace, { version, revertTo }: Revert): Uint8Array | undefined {
  const { target } = place.object;
  if (target.kind !== "engine") return undefined;
  const name = target.match?.captures.get("path") ?? "";
  const data = inNamespace(scope.tx, place.namespace, () =>
    target.backend.changeLog?.versions?.dataOf(engineContextOf(scope, target.engine), name, revertTo),
  );
  scope.tx.pacer.charge(data?.json.length ?? 0);
  return data?.isDeleted && revertTo !== version ? undefined : data?.json;
}
