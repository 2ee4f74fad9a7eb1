/** Steps that load a snapshot, read from it, and recover its secrets under another name. */

import { Readable } from "node:stream";
import type { World } from "../world.ts";
import { collect } from "./copies.ts";
import { CLIENT, defineStep, KEY, placeIsOpen, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

const LOAD = "sys/storage/raft/snapshot-load";

class Loaded {
  id = "";
}

/** The snapshot has the policies and tokens of this moment too, which must not count when it is read later. */
export async function loadSnapshot(world: World): Promise<void> {
  const loaded = world.part(Loaded);
  if (loaded.id !== "") await world.operate("delete", `${LOAD}/${loaded.id}`);
  const { data } = await world.ask("update", LOAD, { upload: Readable.from([]) });
  loaded.id = data["snapshot_id"] as string;
}

export const SNAPSHOT_STEPS: readonly StepKind[] = [
  defineStep("load snapshot", { weight: 1, args: {}, applies: placeIsOpen, run: loadSnapshot }),
  defineStep("read from snapshot", {
    weight: 4,
    args: { client: CLIENT, key: KEY },
    async run(world, { client, key }) {
      const [recipient, path] = [tokenIn(world, client), world.secret(key)];
      const query = new Map([["read_snapshot_id", [world.part(Loaded).id]]]);
      const answer = await world.cluster.send("read", path, { token: recipient.id, query });
      world.expect({ way: "read from a snapshot", recipient, path }, answer);
    },
  }),
  defineStep("recover", {
    weight: 5,
    args: { client: CLIENT, key: KEY },
    async run(world, { client, key }) {
      const [recipient, path] = [tokenIn(world, client), world.secret(key)];
      const query = new Map([
        ["recover_snapshot_id", [world.part(Loaded).id]],
        ["recover_source_path", [path]],
      ]);
      await world.ask("update", world.secret("out"), { token: recipient.id, query });
      await collect(world, { way: "recover", recipient, path }, "out");
    },
  }),
];
