/**
 * The sources of a change that promotes keys. A client that knows a value there knows it at the destination too, so the marks go
 * along, and the history stores the promotion for later offboardings and searches (ADR 136).
 */
import { inNamespace } from "@strongroom/core/common";
import { recordMove } from "@strongroom/core/history";
import { canonicalText } from "@strongroom/json";
import type { Marks, MoveEnd, SecretMove } from "@strongroom/logical";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";
import { atPlace, type Place } from "../access/places.ts";
import type { SecretEdit } from "./change-body.ts";
import { mayReadSecret, readSecret, type SecretPlace, type SecretScope, secretAt } from "./secret-place.ts";

interface Promotion {
  readonly source: SecretPlace;
  readonly target: SecretPlace;
  readonly keys: readonly string[];
  readonly marks: Marks | undefined;
}

const KEY_BYTES_MAX = 4096;

/** True also for a change without a source. */
export function mayReadSource(scope: SecretScope, { source }: SecretEdit): boolean {
  if (source === undefined) return true;
  const place = secretAt(scope, source.path);
  return place !== undefined && mayReadSecret(scope, place);
}

/**
 * Only a version that is still kept shows an offboarding who knows its values. The client that asks need not be allowed to read an
 * earlier version, since it learns only whether that had the values which it has sent.
 */
export async function conflictOfSource(scope: SecretScope, { source, keys }: SecretEdit): Promise<string | undefined> {
  const place = source && secretAt(scope, source.path);
  if (source === undefined || place === undefined) return undefined;
  const { values } = await readSecret(place, place.hasVersions ? source.version : undefined);
  for (const [key, value] of keys) {
    const stored = values?.get(key);
    if (value !== undefined && (stored === undefined || canonicalText(stored) !== canonicalText(value)))
      return `${place.name}: it no longer keeps the values that are promoted`;
  }
  return undefined;
}

/** Returns the function that ends the promotion after the writes. */
export async function plannedPromotion(scope: SecretScope, edits: readonly SecretEdit[]): Promise<() => Promise<void>> {
  const { services, tx, nowMs } = scope;
  const promotions: Promotion[] = [];
  for (const edit of edits) {
    await tx.pacer.step();
    const source = edit.source && secretAt(scope, edit.source.path);
    const target = source && secretAt(scope, edit.path);
    if (source === undefined || target === undefined) continue;
    const place = placeOf(source);
    const marks = await atPlace(services, scope, place, (hooks, context) => hooks.marksOf(context, place.path));
    promotions.push({ source, target, keys: [...edit.keys.keys()], marks });
  }
  return async () => {
    for (const { target, marks } of promotions) {
      const place = placeOf(target);
      if (marks) await atPlace(services, scope, place, (hooks, context) => hooks.takeMarks(context, place.path, marks));
    }
    // A member of the previous release would take the row for a move.
    if (clusterVersionOf(tx) < VERSION_OF.promotions) return;
    const own = promotions.filter(({ source, target }) => source.namespace.id === target.namespace.id);
    for (const some of Map.groupBy(own, (each) =>
      JSON.stringify([each.target.namespace.id, endsOf(each).ends]),
    ).values()) {
      const [first] = some;
      if (first === undefined) continue;
      inNamespace(tx, first.target.namespace, () =>
        recordMove(services.identities.rows, tx, moveOf(first, some), nowMs),
      );
      await tx.pacer.step(some.length);
    }
  };
}

function moveOf(first: Promotion, all: readonly Promotion[]): SecretMove {
  const keys = [...new Set(all.flatMap((each) => each.keys))];
  const names = all.map((each) => endsOf(each).name);
  return { kind: "promotion", ...endsOf(first).ends, names, ...(keys.join().length <= KEY_BYTES_MAX && { keys }) };
}

/** Splits off the last segments that both names have, so that the secrets of two folders share one row. */
function endsOf({ source, target }: Promotion): { ends: Pick<SecretMove, "from" | "to">; name: string } {
  const [from, to] = [segmentsOf(source), segmentsOf(target)];
  const common: string[] = [];
  while (from.length > 0 && from.at(-1) === to.pop()) common.unshift(from.pop() ?? "");
  const name = common.join("/");
  const endOf = (secret: SecretPlace): MoveEnd => {
    const { mountUuid, path } = placeOf(secret);
    return { mountPath: secret.object.target.mount.path, mountUuid, path: path.slice(0, path.length - name.length) };
  };
  return { ends: { from: endOf(source), to: endOf(target) }, name };
}

function segmentsOf({ object }: SecretPlace): string[] {
  return (object.target.match?.captures.get("path") ?? "").split("/");
}

function placeOf({ namespace, object: { target } }: SecretPlace): Place {
  return { namespace, mountUuid: target.mount.uuid, path: target.path.slice(target.mount.path.length) };
}
