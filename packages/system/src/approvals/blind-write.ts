/**
 * Held writes whose author may not read the secret, such as a proposer's. Nothing that becomes of such a write may depend on
 * the stored values, or it would confirm a guess (ADR 141).
 */
import { engineContextOf, type InspectedWrite, mayRead } from "@strongroom/core/pipeline";
import { membersOf } from "@strongroom/json";
import type { JsonNode } from "@strongroom/logical";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";

/** True for a write of a secret's values that its client may not read. A member of the previous release would ignore that. */
export function isBlind(write: InspectedWrite): boolean {
  const { target, tx } = write;
  if (target.backend.secretState === undefined || target.match?.route.comparison?.contents === undefined) return false;
  // The gates of a read's effect are those of its own path, so no system route is needed to find them.
  return clusterVersionOf(tx) >= VERSION_OF.proposers && !mayRead(write, []);
}

/** Returns the keys that the body of a write names. */
export function sentKeys({ target }: InspectedWrite, body: JsonNode | undefined): readonly string[] {
  const contents = target.match?.route.comparison?.contents;
  return [...membersOf(typeof contents === "string" ? membersOf(body).get(contents) : body).keys()];
}

/** Returns the reason why only a reader of the secret can write these keys. The transaction is in the secret's namespace. */
export async function obstacleOfKeys(write: InspectedWrite, keys: readonly string[]): Promise<string | undefined> {
  const { target } = write;
  const name = target.match?.captures.get("path");
  if (target.kind !== "engine" || !name || keys.length === 0) return undefined;
  const keeper = await target.backend.keeperOf?.(engineContextOf(write, target.engine), name, keys);
  return keeper && `${keeper}, so only a client that may read the secret can change that`;
}
