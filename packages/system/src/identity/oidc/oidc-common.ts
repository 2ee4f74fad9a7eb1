/** What the endpoints of signed tokens and of the OpenID Connect provider share. */

import { namespaceOf, randomBase62, randomUuid } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { createPrivate, type SigningKey } from "@strongroom/core/identity";
import { invalid, refused, type StaticEffect } from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

export const DEFAULT_KEY = "default";
export const DAY_SECONDS = 86_400;
const NAME = /^\w(?:[\w.-]*\w)?$/;

/** Returns a valid name unchanged. Throws `LogicalError` for a name that Vault's paths do not have. */
export function nameIn(name: string | undefined): string {
  if (name !== undefined && NAME.test(name)) return name;
  throw invalid("a name consists of letters, digits, _, - and .");
}

/** Scheme, host and port without a slash at the end, or empty. Throws `LogicalError`. */
export function issuerOf(given: string): string {
  if (given === "") return "";
  const url = URL.parse(given);
  const plain = url !== null && /^https?:$/.test(url.protocol) && url.username === "" && url.password === "";
  if (plain && url.pathname === "/" && url.search === "" && url.hash === "") return url.origin;
  throw invalid("invalid issuer: give an origin without a path, such as https://secrets.example.com:8200");
}

/**
 * The complete issuer. Without a configured one it is the address of the member with the lowest id, because applications
 * must get the same issuer from every node.
 */
export async function fullIssuer(
  { dependencies }: Pick<CoreServices, "dependencies">,
  tx: Transaction,
  configured: string,
  below: string,
): Promise<string> {
  const path = namespaceOf(tx).path + below;
  if (configured !== "") return `${configured}/v1/${path}`;
  const { members } = await dependencies.cluster.status();
  const [first] = members.toSorted((a, b) => a.nodeId - b.nodeId);
  return `${first?.apiAddress ?? ""}/v1/${path}`;
}

/** The key with this name; the default one is created when it is first needed. */
export async function keyNamed(
  { identities }: Pick<CoreServices, "identities">,
  { transaction, entropy, nowMs }: SystemContext,
  name: string,
): Promise<SigningKey | undefined> {
  const { keys } = identities.oidc;
  const known = keys.get(transaction, name);
  if (known !== undefined || name !== DEFAULT_KEY) return known;
  const created = await newKey({ entropy, nowMs }, DEFAULT_SETTINGS);
  keys.put(transaction, DEFAULT_KEY, created);
  return created;
}

type KeySettings = Pick<SigningKey, "algorithm" | "rotationSeconds" | "verificationTtlSeconds" | "allowedClientIds">;

export const DEFAULT_SETTINGS: KeySettings = {
  algorithm: "RS256",
  rotationSeconds: DAY_SECONDS,
  verificationTtlSeconds: DAY_SECONDS,
  allowedClientIds: ["*"],
};

export async function newKey(
  { entropy, nowMs }: Pick<SystemContext, "entropy" | "nowMs">,
  settings: KeySettings,
): Promise<SigningKey> {
  const create = (): ReturnType<typeof createPrivate> => createPrivate(settings.algorithm, randomUuid(entropy));
  const [current, next] = [await create(), await create()];
  return {
    ...settings,
    current,
    next,
    retired: [],
    nextRotationMs: Math.floor(nowMs) + settings.rotationSeconds * 1000,
  };
}

export function randomText(entropy: SystemContext["entropy"], length: number): string {
  return fromUtf8(randomBase62(entropy, length));
}

/** Sorts names, and drops duplicates. */
export function namesOf(all: Iterable<string>): readonly string[] {
  return [...new Set(all)].sort();
}

/** Guards the deletion of an object that others refer to. Throws `LogicalError` if one of the rows `uses` it. */
export function refuseReferenced<T>(
  what: string,
  kind: string,
  rows: ReadonlyMap<string, T>,
  uses: (row: T) => boolean,
): void {
  const users = [...rows].flatMap(([name, row]) => (uses(row) ? name : []));
  if (users.length === 0) return;
  throw refused(`unable to delete ${what} because it is currently referenced by these ${kind}: ${users.join(", ")}`);
}

/** The effect of a write to a key, a role, a scope, an assignment, an application or a provider. */
export const SETTINGS_EFFECT: StaticEffect & { readonly sharesRows: string } = {
  class: "access",
  sharesRows: "each change writes one common row, which fences the listings of the others",
};
