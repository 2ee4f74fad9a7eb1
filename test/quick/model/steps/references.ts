/**
 * Steps that let two secrets of another mount follow the model's secrets, also in a chain. The operator looks for the
 * values there, and for their readers.
 */

import fc from "fast-check";
import { notPredicted } from "../oracles/predicted.ts";
import { judgeSearch } from "../oracles/traced.ts";
import { delegate } from "../rules/origin.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { CLIENT, defineStep, KEY, placeIsOpen, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

/** Only the second can follow the other. */
const NAMES = ["app", "web"] as const;
const FOLLOWER = fc.constantFrom(...NAMES);

type Name = (typeof NAMES)[number];

export class Followers {
  /** Maps the path of each follower to that of the secret that it follows, or has last followed. */
  readonly sources = new Map<string, string>();
  readonly #world: World;
  readonly #markers = new Map<Name, readonly string[]>();

  constructor(world: World) {
    this.#world = world;
  }

  path(name: Name, section: "data" | "references" = "data"): string {
    return `${this.#world.place}followers/${section}/${name}`;
  }

  /** Returns the secrets that the one at `path` follows now, nearest first. */
  chainOf(path: string): readonly string[] {
    const source = this.sources.get(path);
    const follows = source !== undefined && this.#world.state.standing.has(path.replace("/data/", "/references/"));
    return follows ? [source, ...this.chainOf(source)] : [];
  }

  /** True if one of the followers follows the secret at `path` now. */
  follow(path: string): boolean {
    return NAMES.some((name) => this.chainOf(this.path(name)).includes(path));
  }

  /** Returns the values that have arrived since the last call. */
  async arrivals(name: Name, source: string): Promise<readonly string[]> {
    const { state, cluster } = this.#world;
    if (!placeIsOpen(this.#world)) return [];
    const before = this.#markers.get(name) ?? [];
    const { markers } = await cluster.send("read", this.path(name));
    this.#markers.set(name, markers);
    const arrived = markers.filter((marker) => !before.includes(marker));
    // The next follower may have taken a value that this one has held only during the step.
    if (arrived.length > 0) state.store(this.path(name), ...(state.values.get(source)?.slice(-2) ?? []), ...arrived);
    return arrived;
  }

  /** Attributes what the jobs have written to the references. */
  async afterJobs(): Promise<void> {
    for (const name of NAMES) {
      const path = this.sources.get(this.path(name));
      if (path === undefined) continue;
      const recipient = this.#world.state.standing.get(this.path(name, "references"));
      const markers = await this.arrivals(name, path);
      if (recipient !== undefined) this.#world.observe({ way: "reference", recipient, path }, markers);
      else if (markers.length > 0) throw new Violation("a reference that does not exist has written its secret");
    }
  }
}

/** `source` is a key of the model's secrets, or the name of the other follower. */
export async function writeReference(
  world: World,
  { client, follower, source }: { readonly client: string; readonly follower: Name; readonly source: string },
): Promise<void> {
  const [owner, followers] = [tokenIn(world, client), world.part(Followers)];
  const [mount, read] = source === "app" ? ["followers", followers.path(source)] : ["secret", world.secret(source)];
  const [path, body] = [followers.path(follower, "references"), { keys: { value: `${mount}/${source}#value` } }];
  const { result } = await world.ask("update", path, { token: owner.id, body });
  world.observe({ way: "reference", recipient: owner, path: read }, await followers.arrivals(follower, read));
  if (result === undefined) return;
  followers.sources.set(followers.path(follower), read);
  delegate(world.state, { path, owner });
}

export const REFERENCE_STEPS: readonly StepKind[] = [
  defineStep("write reference", {
    weight: 5,
    args: { client: CLIENT, follower: FOLLOWER, source: KEY },
    run: writeReference,
  }),
  defineStep("follow follower", {
    weight: 2,
    args: { client: CLIENT },
    run: (world, { client }) => writeReference(world, { client, follower: "web", source: "app" }),
  }),
  defineStep("read follower", {
    weight: 12,
    args: { client: CLIENT, follower: FOLLOWER },
    async run(world, { client, follower }) {
      const [token, followers] = [tokenIn(world, client), world.part(Followers)];
      const path = followers.path(follower);
      const [marker] = (await world.cluster.send("read", path, { token: token.id })).markers;
      if (marker === undefined) return;
      world.state.known.push({ token, marker, path, isDelivered: false });
      const source = followers.chainOf(path).at(-1);
      const fault = source && (await notPredicted(world.cluster, { way: "reference", recipient: token, path: source }));
      if (fault) throw new Violation(`a token has read a follower of ${source}, but ${fault}`);
    },
  }),
  defineStep("search for readers", {
    weight: 3,
    args: { key: KEY },
    applies: placeIsOpen,
    run: (world, { key }) => judgeSearch(world, world.secret(key)),
  }),
  defineStep("delete reference", {
    weight: 1,
    withdraws: true,
    args: { follower: FOLLOWER },
    applies: placeIsOpen,
    async run(world, { follower }) {
      const path = world.part(Followers).path(follower, "references");
      await world.operate("delete", path);
      world.state.standing.delete(path);
    },
  }),
];
