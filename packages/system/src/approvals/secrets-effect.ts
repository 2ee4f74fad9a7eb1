/**
 * Describes a held request about secrets as the secrets and keys that it adds, changes or removes. A client that may read a
 * secret learns which values differ. An approver who may not read it, and a proposer, learn names, and never whether a value
 * equals the stored one. Any other client learns nothing of it.
 */
import { namespaceOf } from "@strongroom/core/common";
import { affectedSecrets } from "@strongroom/core/pipeline";
import type { JsonMembers } from "@strongroom/core/request";
import { type AffectedSecret, type JsonNode, LogicalError, RawJson } from "@strongroom/logical";
import { editsOf } from "./change-body.ts";
import { isRevert, revertEntries } from "./change-revert.ts";
import { type Entry, keyEntry } from "./compared-write.ts";
import { isApproverOf } from "./decisions.ts";
import type { FoundRequest } from "./held-requests.ts";
import { heldSecretCall, secretsSubjectOf } from "./held-secret.ts";
import { type HeldWrite, scopeOf, type Viewer, withHeldWrite } from "./held-write.ts";
import { moveNotes } from "./move-notes.ts";
import type { SentKeys } from "./request-rows.ts";
import {
  mayReadSecret,
  maySeeSecretKeys,
  readSecret,
  type SecretPlace,
  type SecretScope,
  secretAt,
} from "./secret-place.ts";

/** `brief`: only the first secrets and keys, for a list. `values`: with the values that the client may read, which is audited. */
export type Detail = "brief" | "keys" | "values";

type Effect = JsonMembers & { readonly has_values: boolean };
type Values = ReadonlyMap<string, JsonNode>;

/** A secret of the request, before it is read. */
interface Item extends Pick<AffectedSecret, "path" | "from" | "along" | "notes"> {
  /** Undefined if it follows from whether the secret exists. */
  readonly kind: AffectedSecret["kind"] | undefined;
  /** Compares the keys with those of the secret, or of its source. Undefined if the request does not name keys. */
  readonly compare: ((stored: Values, place: SecretPlace) => readonly Entry[]) | undefined;
}

const MALFORMED = ["invalid_field", "invalid_path", "invalid_request"];
const BRIEF = { secrets: 10, keys: 20 } as const;

/** Returns the member `effect`, or no member unless the request is a write of secrets. An ended one has the keys that were sent. */
export async function secretsEffect(
  viewer: Viewer,
  found: FoundRequest,
  detail: Detail,
): Promise<{ readonly effect?: Effect }> {
  const subject = secretsSubjectOf(found);
  if (subject === undefined) return {};
  const sent = found.requests.outcomeOf(found.request)?.sent;
  if (sent !== undefined) return { effect: { title: subject.title, ...describeSent(sent, detail) } };
  try {
    const described = await withHeldWrite(viewer, found, (write) => describe(viewer, found, write, detail));
    return described ? { effect: { title: subject.title, ...described } } : {};
  } catch (error) {
    // Its engine will refuse the request, as for a folder in place of a secret. It must not fail an approver's whole list.
    if (error instanceof LogicalError && MALFORMED.includes(error.code)) return {};
    throw error;
  }
}

/** Returns a key as the client may see it, or nothing if its value stays. */
export function keyBody({ name, kind, before, after }: Entry, isReader: boolean, values: boolean): JsonMembers[] {
  if (!isReader && before !== undefined && after !== undefined) return [{ name, kind: "written" }];
  if (kind === "unchanged") return [];
  if (!values || !isReader) return [{ name, kind }];
  const raw = (node: JsonNode) => new RawJson(node.bytes());
  return [{ name, kind, ...(before && { before: raw(before) }), ...(after && { after: raw(after) }) }];
}

/** Only the requester and the approvers see a request, and both have seen these names. */
function describeSent(sent: readonly SentKeys[], detail: Detail): Effect {
  const shown = detail === "brief" ? sent.slice(0, BRIEF.secrets) : sent;
  const secrets = shown.map(({ name, written, removed }) => {
    const all = [
      ...written.map((key) => ({ name: key, kind: "written" })),
      ...removed.map((key) => ({ name: key, kind: "removed" })),
    ];
    const keys = detail === "brief" ? all.slice(0, BRIEF.keys) : all;
    return { name, kind: "changed", keys, more_keys: all.length - keys.length };
  });
  return { secrets, more_secrets: sent.length - shown.length, notes: [], has_values: false };
}

async function describe(viewer: Viewer, found: FoundRequest, write: HeldWrite, detail: Detail): Promise<Effect> {
  const sent = scopeOf(viewer, found, write.payload);
  // A change has its paths as they were sent. An engine names those of its own namespace.
  const namespace = write.payload.change ? sent.request.namespace : namespaceOf(write.tx).path.slice(0, -1);
  const scope = { ...sent, request: { ...sent.request, namespace } };
  const isApprover = isApproverOf(found, scope.bearer.identity);
  const secrets: JsonMembers[] = [];
  const along: string[] = [];
  let [more, hasValues] = [0, false];
  for (const item of await itemsOf(scope, write)) {
    await scope.tx.pacer.step();
    // The values of a copy are those of its source.
    const [place, source] = [secretAt(scope, item.path), secretAt(scope, item.from ?? item.path)];
    if (place === undefined || source === undefined) continue;
    const isReader = mayReadSecret(scope, source);
    if (!isReader && !isApprover && !maySeeSecretKeys(scope, source)) continue;
    if (detail === "brief" && secrets.length === BRIEF.secrets) {
      more++;
      continue;
    }
    if (item.along?.length) along.push(`${place.name} arrives with ${item.along.join(", and with ")}.`);
    if (isApprover) along.push(...(item.notes ?? []));
    const secret = await secretBody({ item, place, source, isReader }, detail);
    hasValues ||= secret.hasValues;
    if (secret.hasValues && detail === "values") viewer.context.recordRead(source.object.target.path, source.namespace);
    secrets.push(secret.body);
  }
  const notes = [...(await moveNotes(write, heldSecretCall(found)?.action)), ...along];
  return { secrets, more_secrets: more, notes, has_values: hasValues };
}

async function secretBody(
  { item, place, source, isReader }: { item: Item; place: SecretPlace; source: SecretPlace; isReader: boolean },
  detail: Detail,
): Promise<{ readonly body: JsonMembers; readonly hasValues: boolean }> {
  const { values } = await readSecret(source);
  const entries = item.compare?.(values ?? new Map(), source);
  const keys = entries?.flatMap((entry) => keyBody(entry, isReader, detail === "values"));
  const shown = detail === "brief" ? keys?.slice(0, BRIEF.keys) : keys;
  const body = {
    name: place.name,
    kind: item.kind ?? (values === undefined ? "added" : "changed"),
    ...(item.from !== undefined && { from: source.name }),
    keys: shown ?? null,
    more_keys: (keys?.length ?? 0) - (shown?.length ?? 0),
  };
  return { body, hasValues: isReader && entries?.some(({ before, after }) => before ?? after) === true };
}

async function itemsOf(scope: SecretScope, write: HeldWrite): Promise<readonly Item[]> {
  const { target, route, operation, body, payload, comparison } = write;
  if (payload.change !== undefined) {
    return editsOf(body?.get("secrets")).map((edit) => ({
      path: edit.path,
      kind: edit.revertTo === 0 ? "removed" : undefined,
      compare: (stored, place) =>
        isRevert(edit)
          ? revertEntries(scope, place, edit, stored)
          : [...edit.keys].map(([name, after]) => keyEntry(name, stored.get(name), after)),
    }));
  }
  if (route.comparison?.contents !== undefined) {
    const compare = comparison && (() => comparison.entries);
    return [{ path: target.path, kind: operation === "delete" ? "removed" : undefined, compare }];
  }
  const asked = { operation, body: body?.isObject() ? body : undefined, query: new Map(payload.query) };
  const path = `${target.mount.path}${target.backend.watchable?.dataPrefix}${target.match?.captures.get("path")}`;
  return (await affectedSecrets(write, asked))?.map(itemOf) ?? [{ path, kind: undefined, compare: undefined }];
}

function itemOf(secret: AffectedSecret): Item {
  const { kind, from, key } = secret;
  if (key !== undefined)
    return { ...secret, compare: () => [{ name: key, kind: "changed", before: undefined, after: undefined }] };
  if (kind === "removed")
    return { ...secret, compare: (stored) => [...stored].map(([name, before]) => keyEntry(name, before, undefined)) };
  if (from === undefined) return { ...secret, compare: undefined };
  return { ...secret, compare: (stored) => [...stored].map(([name, after]) => keyEntry(name, undefined, after)) };
}
