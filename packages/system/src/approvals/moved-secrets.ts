/** An open request belongs to the secrets that it names. It ends when one of them moves, or a folder above it (ADR 137). */
import { inNamespace, inNamespaceAsync, type Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { lastMove, lastMoveAt, movesSince } from "@strongroom/core/history";
import { storePathOf } from "../access/secret-names.ts";
import { editsOf } from "./change-body.ts";
import type { FoundRequest } from "./held-requests.ts";
import { secretCall } from "./held-secret.ts";
import type { Payload } from "./request-rows.ts";
import { bodyOf } from "./shown-parameters.ts";

/** A secret or a folder that a request reads or writes. */
interface NamedPlace {
  readonly namespace: Namespace;
  /** The path of its values in that namespace. */
  readonly path: string;
  /** Its name for the requester, such as `secret/shop/db`. */
  readonly name: string;
}

/** Returns what the payload of a new request stores, so that later moves can be told from earlier ones. */
export async function lastMovesOf(found: FoundRequest, payload: Payload): Promise<Payload["lastMoves"]> {
  const { services, tx } = found.requests;
  const namespaces = new Set((await placesOf(found, payload)).map(({ namespace }) => namespace));
  if (namespaces.size === 0) return undefined;
  const last = (namespace: Namespace) => inNamespace(tx, namespace, () => lastMove(services.identities.rows, tx));
  return Object.fromEntries([...namespaces].map((namespace) => [namespace.id, last(namespace)]));
}

/** Returns the reason why a move has ended a request. It leaves out the new name, which the requester may not know. */
export async function obstacleOfMove(
  { dependencies }: Pick<CoreServices, "dependencies">,
  found: FoundRequest,
): Promise<string | undefined> {
  const { requests, request } = found;
  const { services, tx } = requests;
  const payload = requests.payloadOf(request);
  if (payload === undefined) return undefined;
  for (const [namespace, places] of Map.groupBy(await placesOf(found, payload), (place) => place.namespace)) {
    const since = payload.lastMoves?.[namespace.id] ?? lastMoveAt(request.createdMs);
    const paths = places.map(({ path }) => path);
    const [move] = await inNamespaceAsync(tx, namespace, () => movesSince(services.identities.rows, tx, paths, since));
    // The row that numbers the moves is guarded.
    dependencies.barrier.answeredList(tx);
    const source = move && move.from.mountPath + move.from.path;
    const moved = source && places.find(({ path }) => path.startsWith(source));
    if (!moved) continue;
    const what = source === moved.path ? moved.name : `the folder of ${moved.name}`;
    return `${what} was moved after this request was made: make a new request at the new path`;
  }
  return undefined;
}

export async function placesOf(found: FoundRequest, payload: Payload): Promise<readonly NamedPlace[]> {
  const { requests, request } = found;
  const { subject } = request;
  const place = requests.placeOf(request);
  if (subject.kind !== "call" || place === undefined) return [];
  if (payload.change !== undefined) return await changedPlaces(found, payload);
  const call = secretCall(requests, place, subject, { body: bodyOf(payload), query: new Map(payload.query) });
  if (call === undefined) return [];
  const prefix = place.path.slice(requests.home.path.length);
  const names = [call.name.slice(prefix.length), ...(call.action?.destination ? [call.action.destination] : [])];
  return names.flatMap((name) => {
    const store = storePathOf(requests, place, name);
    if (store === undefined) return [];
    const path = `${store.mount}${store.target.backend.watchable?.dataPrefix}${name.slice(store.mount.length)}`;
    return { namespace: place, path, name: prefix + name };
  });
}

async function changedPlaces({ requests }: FoundRequest, payload: Payload): Promise<readonly NamedPlace[]> {
  const { services, tx, home } = requests;
  const places: NamedPlace[] = [];
  for (const edit of editsOf(bodyOf(payload)?.get("secrets"))) {
    await tx.pacer.step();
    const place = services.namespaces.tree(tx, "read").locate({ namespace: payload.namespace, path: edit.path });
    const store = place && storePathOf(requests, place.namespace, place.path);
    if (place === undefined || store === undefined) continue;
    const name = place.namespace.path.slice(home.path.length) + store.mount + store.target.match?.captures.get("path");
    places.push({ namespace: place.namespace, path: store.target.path, name });
  }
  return places;
}
