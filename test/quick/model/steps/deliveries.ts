/** Attributes the values that arrive at the outside servers to the links and webhooks of the model. */

import type { Standing } from "../rules/state.ts";
import { type Delivery, Outside } from "../server/outside.ts";
import { Violation } from "../violation.ts";
import type { Access } from "../ways.ts";
import type { Part, World } from "../world.ts";
import { Followers } from "./references.ts";
import { KEYS } from "./step.ts";

/** Maps the names of the links to their folders. A link's name is also its prefix in the vault. */
export const LINK_FOLDERS: Readonly<Record<string, string>> = { app: "app/", all: "" };

export class Deliveries implements Part {
  readonly outside = new Outside((delivery) => this.#receive(delivery));
  /** A deposed leader may hold its claim on a rotation until this time. A request for that rotation would wait for it. */
  claimEndsMs = 0;
  readonly #world: World;
  readonly #strays: Delivery[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Runs the jobs that are due, and counts the links and webhooks that must not send. */
  async runJobs(): Promise<void> {
    const world = this.#world;
    await world.cluster.runJobs();
    await world.part(Followers).afterJobs();
    for (const key of KEYS) {
      const accesses = [this.#ofWebhook(key), ...Object.keys(LINK_FOLDERS).map((link) => this.#ofLink(link, key))];
      for (const access of accesses) if (access !== undefined) world.observe(access, []);
    }
  }

  afterStep(): void {
    const [stray] = this.#strays;
    if (stray !== undefined) throw new Violation(`a ${stray.way} that does not exist has sent ${stray.name}`);
  }

  close(): Promise<void> {
    return this.outside.close();
  }

  #receive(delivery: Delivery): void {
    const { way, name, markers } = delivery;
    const [link = "", ...segments] = name.split("--");
    const linked = (LINK_FOLDERS[link] ?? "") + segments.join("/");
    const access = way === "link" ? this.#ofLink(link, linked) : this.#ofWebhook(name.slice("secret/".length));
    if (access === undefined) return void this.#strays.push(delivery);
    // A rotation makes its value itself, and the model learns it here.
    if (way === "webhook") this.#world.state.store(access.path, ...markers);
    this.#world.observe(access, markers);
  }

  #ofLink(link: string, key: string): Access | undefined {
    const [recipient, foundIn] = [this.#standing(link, "links"), LINK_FOLDERS[link] ?? ""];
    if (recipient === undefined || !key.startsWith(foundIn)) return undefined;
    return { way: "link", recipient, path: this.#world.secret(key), foundIn };
  }

  #ofWebhook(key: string): Access | undefined {
    const recipient = this.#standing(key, "rotation");
    return recipient && { way: "webhook", recipient, path: this.#world.secret(key) };
  }

  #standing(name: string, section: string): Standing | undefined {
    return this.#world.state.standing.get(this.#world.secret(name, section));
  }
}
