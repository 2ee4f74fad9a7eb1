/** A client that has got a value is found from the value's source, and that source is due once the client has left. */

import { tokenIdOf } from "@strongroom/audit";
import type { Knowledge } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import { nameOf, type World } from "../world.ts";

/** Throws `Violation` unless a search for the reads of a secret lists each service token that has got one of its values. */
export async function judgeSearch(world: World, path: string): Promise<void> {
  const { state, cluster, tally } = world;
  const readers = await readersOf(world, path);
  for (const { token, marker, path: read, isDelivered } of state.known) {
    if (isDelivered || token.type === "batch" || !state.values.get(path)?.includes(marker)) continue;
    // The search lists who made a copy. A watcher that then gets the copy has read another secret.
    if (read !== path && read.startsWith(world.secret("out"))) continue;
    // A follower has moved on with its source, which is searched by its present name.
    const movedTo = read === path ? undefined : state.movedTo.get(marker);
    const found = movedTo === undefined ? readers : await readersOf(world, movedTo);
    if (!found.has(tokenIdOf(cluster.hash(token.accessor)) ?? ""))
      throw new Violation(`${nameOf(token)} has got a value of ${path} at ${read}, but the search omits it`);
    if (read !== path) tally.reached("a reader of a follower is found from the source");
  }
}

async function readersOf(world: World, path: string): Promise<ReadonlySet<string>> {
  const query = new Map(Object.entries({ path: [path], operations: ["read"], limit: ["10000"] }));
  const { result, data, text } = await world.ask("read", "sys/audit-search", { query });
  // Steps take 10 ms, so their refusals can be a flood, which is only counted. A refused request has got no value.
  const gaps = data["gaps"] as readonly { readonly message: string }[];
  if (result === undefined || gaps.some(({ message }) => !message.startsWith("a flood of refused requests")))
    throw new Violation(`the search is incomplete: ${text}`);
  return new Set((data["requests"] as readonly { readonly token: string }[]).map(({ token }) => token));
}

/** Returns how the leaver has got the current value of a secret. Throws `Violation` if that secret is not due. */
export async function judgeExposure(
  world: World,
  path: string,
  known: readonly Knowledge[],
): Promise<Knowledge | undefined> {
  const { markers } = await world.cluster.send("read", path);
  const knowledge = known.find(({ marker }) => markers.includes(marker));
  if (knowledge === undefined) return undefined;
  const items = (await world.operate("read", "sys/expiring"))["items"] as readonly Record<string, string>[];
  if (!items.some(({ name, detail }) => name === path && detail?.includes("knows its value")))
    throw new Violation(`a leaver has got the value of ${path} at ${knowledge.path}, but it is not due`);
  if (knowledge.path !== path) world.tally.reached("a secret that was read from a follower is due");
  return knowledge;
}
