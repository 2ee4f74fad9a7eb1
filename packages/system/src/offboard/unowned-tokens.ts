/**
 * The tokens that may be any client's: the orphans and wrapped responses of a complete move, and the logins with a secret ID that had
 * no owner. Such a token counts after its end too, while something that descends from it works.
 */
import { findImport, finishedImports, isBehindSeal, ownerId } from "@strongroom/core/common";
import { hasExpired, type TokenEntry } from "@strongroom/core/token";
import { formatTimestamp, type Origin } from "@strongroom/logical";
import type { Client } from "../access/client.ts";
import { authMountsOf, displayPrefixOf } from "../access/login-names.ts";
import type { Review } from "../access/review.ts";
import { batchTokensIn, type Holdings, ownerTest } from "./holdings.ts";
import { allCredentials } from "./issued-credentials.ts";
import type { Offboarding } from "./offboarding.ts";

const REMEDY = "offboard this accessor if the client may have the token";

type Scope = Pick<Holdings, "namespaces"> & { readonly client: Client };

export async function reportUnownedTokens(run: Offboarding, review: Review, scope: Scope): Promise<void> {
  for (const [accessor, detail] of await unownedTokens(run, review, scope))
    run.report.review({ kind: "login", name: `unowned-tokens/${accessor}`, detail }, "stays");
}

/** Returns a description of each, by its accessor or the ID of its record of batch tokens. */
async function unownedTokens({ within }: Offboarding, review: Review, { namespaces, client }: Scope) {
  const { services, tx } = review;
  const hasMoved = Boolean(findImport(services.namespaceKeys, tx) ?? finishedImports(services.namespaceKeys, tx)[0]);
  const open = namespaces.filter((each) => !isBehindSeal(each));
  const roles = open.flatMap((each) => [...authMountsOf(review, each).values()]).filter((at) => at.backend.credentials);
  const secretIds = new Map<string, Origin | undefined>();
  for await (const { accessor, origin } of allCredentials(review, within)) secretIds.set(accessor, origin);
  const found = new Map<string, string>();
  // Any other chain of creators begins at a root token, or at a login that shows its client. A secret ID may be adopted by now.
  const noteStart = ({ creator, credential, credentialOwner }: Origin = {}): void => {
    const { accessors, displayName: name = "" } = credentialOwner ?? creator ?? {};
    const isRole = roles.some((mount) => displayPrefixOf(mount) === name) && !secretIds.get(credential ?? "");
    const isUnowned = isRole ? hasMoved || credential !== undefined : hasMoved && /^token(?:-|$)/.test(name);
    const first = accessors?.at(-1);
    if (isUnowned && first && !found.has(first))
      found.set(first, `${name}, has made something that still works: ${REMEDY}`);
  };
  for (const origin of secretIds.values()) noteStart(origin);
  for (const namespace of open)
    for await (const { owner, state } of services.standing.list(tx, namespace))
      if (state !== "stopped") noteStart(owner);
  const noteToken = (entry: TokenEntry): void => {
    const { accessor, origin = {}, loginMountUuid: uuid, displayName, path, policies, creationTimeMs, record } = entry;
    const name = origin.credential ? `login with the secret ID ${origin.credential}` : displayName || path;
    const isLogin = roles.some((mount) => mount.entry.uuid === uuid);
    const isMoved = entry.move !== undefined && (uuid === "" || isLogin);
    if (origin.creator ?? origin.credentialOwner) noteStart(origin);
    else if (record && isLogin) found.set(record.id, `batch tokens: end them with token revoke -mode=path ${path}`);
    else if (isMoved || (origin.credential !== undefined && !secretIds.get(origin.credential)))
      found.set(accessor, `${name} of ${formatTimestamp(creationTimeMs)}, with ${policies.join(", ")}: ${REMEDY}`);
  };
  for await (const page of tokensOfOthers(review, { namespaces, client })) page.forEach(noteToken);
  return found;
}

/** Yields a few at a time. */
async function* tokensOfOthers(review: Review, { namespaces, client }: Scope) {
  const { services, tx, nowMs } = review;
  const [isOwn, ids] = [ownerTest(review, client), new Set(namespaces.map(({ id }) => id))];
  const isLive = (entry: TokenEntry): boolean => !entry.closing && !hasExpired(entry, nowMs);
  for await (const page of services.tokens.store.pages(tx))
    yield page.map(({ entry }) => entry).filter((entry) => isLive(entry) && ids.has(ownerId(entry)) && !isOwn(entry));
  for (const namespace of namespaces.filter((each) => !isBehindSeal(each)))
    for await (const { entry } of batchTokensIn(review, namespace, (each) => !isOwn(each))) yield [entry];
}
