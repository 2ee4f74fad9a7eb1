/** Steps that let a secret of another mount follow one of the model's secrets. The operator looks for the values there. */

import { notPredicted } from "../oracles/predicted.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { CLIENT, defineStep, KEY, placeIsOpen, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

export class Follower {
  /** The path of the secret that it follows, or has last followed. */
  source: string | undefined;
  readonly #world: World;
  #markers: readonly string[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  path(section: "data" | "references"): string {
    return `${this.#world.place}followers/${section}/app`;
  }

  /** Returns the values that have arrived since the last call. */
  async arrivals(): Promise<readonly string[]> {
    if (!placeIsOpen(this.#world)) return [];
    const before = this.#markers;
    this.#markers = (await this.#world.cluster.send("read", this.path("data"))).markers;
    return this.#markers.filter((marker) => !before.includes(marker));
  }

  /** Attributes what the jobs have written to the reference. */
  async afterJobs(): Promise<void> {
    const [recipient, markers] = [this.#world.state.standing.get(this.path("references")), await this.arrivals()];
    if (recipient !== undefined && this.source !== undefined)
      this.#world.observe({ way: "reference", recipient, path: this.source }, markers);
    else if (markers.length > 0) throw new Violation("a reference that does not exist has written its secret");
  }
}

export async function writeReference(
  world: World,
  { client, key }: { readonly client: string; readonly key: string },
): Promise<void> {
  const [owner, follower] = [tokenIn(world, client), world.part(Follower)];
  const [path, body] = [follower.path("references"), { keys: { value: `secret/${key}#value` } }];
  const { result } = await world.ask("update", path, { token: owner.id, body });
  world.observe({ way: "reference", recipient: owner, path: world.secret(key) }, await follower.arrivals());
  if (result === undefined) return;
  follower.source = world.secret(key);
  world.state.standing.set(path, { kind: "standing", path, owner, isCutOff: false });
}

export const REFERENCE_STEPS: readonly StepKind[] = [
  defineStep("write reference", { weight: 4, args: { client: CLIENT, key: KEY }, run: writeReference }),
  defineStep("read follower", {
    weight: 2,
    args: { client: CLIENT },
    applies: (world) => world.state.standing.has(world.part(Follower).path("references")),
    async run(world, { client }) {
      const [recipient, follower] = [tokenIn(world, client), world.part(Follower)];
      const { markers } = await world.cluster.send("read", follower.path("data"), { token: recipient.id });
      if (markers.length === 0 || follower.source === undefined) return;
      const fault = await notPredicted(world.cluster, { way: "reference", recipient, path: follower.source });
      if (fault !== undefined) throw new Violation(`a token has read the follower of ${follower.source}, but ${fault}`);
    },
  }),
  defineStep("delete reference", {
    weight: 1,
    withdraws: true,
    args: {},
    applies: placeIsOpen,
    async run(world) {
      const path = world.part(Follower).path("references");
      await world.operate("delete", path);
      world.state.standing.delete(path);
    },
  }),
];
