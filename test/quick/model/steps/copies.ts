/** Steps that copy and move secrets. No response shows the values, so the operator looks for them at the destination. */

import fc from "fast-check";
import type { Access } from "../ways.ts";
import type { World } from "../world.ts";
import { administer } from "./administration.ts";
import { endRequestFor } from "./approvals.ts";
import { writeSecret } from "./reads.ts";
import { Followers } from "./references.ts";
import { CLIENT, defineStep, KEY, KEYS, placeIsOpen, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

const WAY = fc.constantFrom("copy", "move");

/** Observes what an access has put at `key`, and removes it. Returns true if a value has arrived. */
export async function collect(world: World, access: Access, key: string): Promise<boolean> {
  const { markers } = placeIsOpen(world) ? await world.cluster.send("read", world.secret(key)) : { markers: [] };
  world.observe(access, markers);
  if (markers.length === 0) return false;
  world.state.store(world.secret(key), ...markers);
  await administer(world, "secret", { action: "delete", names: { path: key }, through: "secret/metadata/*path" });
  return true;
}

export const COPY_STEPS: readonly StepKind[] = [
  defineStep("transfer secret", {
    weight: 6,
    args: { client: CLIENT, way: WAY, key: KEY },
    async run(world, { client, way, key }) {
      const recipient = tokenIn(world, client);
      await world.ask("update", world.secret(key, way), { token: recipient.id, body: { destination: "secret/out" } });
      const hasArrived = await collect(world, { way, recipient, path: world.secret(key) }, "out");
      if (hasArrived && way === "move") await replaceMoved(world, key, "out");
    },
  }),
  defineStep("transfer folder", {
    weight: 4,
    args: { client: CLIENT, way: WAY },
    async run(world, { client, way }) {
      const [recipient, foundIn] = [tokenIn(world, client), "app/"];
      const body = { destination: "secret/out", recursive: true, leave_shares: true };
      await world.ask("update", world.secret("app", way), { token: recipient.id, body });
      for (const key of KEYS.filter((each) => each.startsWith(foundIn))) {
        const access = { way, recipient, path: world.secret(key), foundIn };
        const destination = key.replace(foundIn, "out/");
        const hasArrived = await collect(world, access, destination);
        if (hasArrived && way === "move") await replaceMoved(world, key, destination);
      }
    },
  }),
];

/** A moved secret takes its rotation and its followers along. The steps that follow get a new secret at its old name. */
async function replaceMoved(world: World, key: string, destination: string): Promise<void> {
  const [{ state }, { sources }] = [world, world.part(Followers)];
  const [from, to] = [world.secret(key), world.secret(destination)];
  for (const marker of state.values.get(from) ?? []) state.movedTo.getOrInsert(marker, to);
  for (const [follower, source] of sources) if (source === from) sources.set(follower, to);
  endRequestFor(world, from);
  state.standing.delete(world.secret(key, "rotation"));
  await writeSecret(world, key);
}
