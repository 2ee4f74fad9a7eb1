/** Steps that set up and use links and webhooks, which send values while no token is present. */

import { present } from "@strongroom/runtime";
import fc from "fast-check";
import { refusalOf } from "../rules/access.ts";
import { delegate } from "../rules/origin.ts";
import type { World } from "../world.ts";
import { Deliveries, LINK_FOLDERS } from "./deliveries.ts";
import { CLIENT, defineStep, KEY, POLICIES, placeIsOpen, SLOT, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

const LINK = fc.constantFrom(...Object.keys(LINK_FOLDERS));
const PERIOD = "20s";
/** Longer than the claim of a rotation. */
const CLAIM_MS = 60_000;

export async function writeLink(
  world: World,
  { client, link, chosen }: { readonly client: string; readonly link: string; readonly chosen: readonly string[] },
): Promise<void> {
  const [owner, path] = [tokenIn(world, client), world.secret(link, "links")];
  const target = { ...world.part(Deliveries).outside.vault.fields(), prefix: `${link}--`, overwrite: true };
  const body = { ...target, direction: "push", folder: LINK_FOLDERS[link] || "/", interval: PERIOD, policies: chosen };
  const { result } = await world.ask("update", path, { token: owner.id, body });
  if (result !== undefined) delegate(world.state, { path, owner, chosen });
}

export async function writeWebhook(
  world: World,
  { client, key }: { readonly client: string; readonly key: string },
): Promise<void> {
  const [owner, path] = [tokenIn(world, client), world.secret(key, "rotation")];
  const { webhookUrl } = world.part(Deliveries).outside;
  const body = { period: PERIOD, key: "value", password_policy: "marker", webhook_url: webhookUrl };
  const { result } = await world.ask("update", path, { token: owner.id, body });
  if (result !== undefined) delegate(world.state, { path, owner });
}

export const LINK_STEPS: readonly StepKind[] = [
  defineStep("write link", {
    weight: 7,
    args: {
      client: CLIENT,
      link: LINK,
      chosen: fc.oneof(fc.constant(["p1"]), fc.subarray([...POLICIES], { minLength: 1 })),
    },
    run: writeLink,
  }),
  defineStep("delete link", {
    weight: 1,
    withdraws: true,
    args: { link: LINK },
    applies: placeIsOpen,
    async run(world, { link }) {
      const path = world.secret(link, "links");
      await world.operate("delete", path);
      world.state.standing.delete(path);
    },
  }),
];

export const WEBHOOK_STEPS: readonly StepKind[] = [
  defineStep("write webhook", { weight: 5, args: { client: CLIENT, key: KEY }, run: writeWebhook }),
  defineStep("edit rotation", {
    weight: 4,
    args: { client: fc.oneof(SLOT, fc.constant("operator")), key: KEY },
    applies: (world, { key }) => world.state.standing.has(world.secret(key, "rotation")),
    async run(world, { client, key }) {
      const [owner, path] = [tokenIn(world, client), world.secret(key, "rotation")];
      const recipient = world.state.standing.get(path);
      const isRunning = recipient && !refusalOf(world.state, { way: "webhook", recipient, path: world.secret(key) });
      const { result } = await world.ask("update", path, { token: owner.id, body: { period: PERIOD } });
      // An edit that does not name the destination must not revive a webhook whose owner has lost access.
      if (result !== undefined && isRunning) delegate(world.state, { path, owner });
    },
  }),
  defineStep("rotate now", {
    weight: 5,
    args: { client: fc.oneof(fc.constant("operator"), SLOT), key: KEY },
    applies: (world, { key }) =>
      world.state.standing.has(world.secret(key, "rotation")) &&
      world.state.nowMs >= world.part(Deliveries).claimEndsMs,
    run: (world, { client, key }) =>
      world.ask("update", world.secret(key, "rotate"), { token: tokenIn(world, client).id }),
  }),
];

/** These steps concern links, webhooks and references alike. */
export const STANDING_STEPS: readonly StepKind[] = [
  defineStep("stop standing access", {
    weight: 2,
    withdraws: true,
    args: { index: fc.nat(2) },
    // This also works from outside of a locked namespace.
    applies: ({ state }, { index }) => index < state.standing.size && !state.isServerSealed && state.sealed.size === 0,
    async run(world, { index }) {
      const standing = present([...world.state.standing.values()][index], "there are that many");
      await world.operate("update", "sys/standing/stop", { path: standing.path });
      standing.isCutOff = true;
    },
  }),
  defineStep("disturb next delivery", {
    weight: 4,
    args: { by: fc.constantFrom("error", "election") },
    run(world, { by }) {
      const deliveries = world.part(Deliveries);
      deliveries.outside.fault = () => {
        if (by === "error") return { status: 500, json: {} };
        world.cluster.elect();
        deliveries.claimEndsMs = world.state.nowMs + CLAIM_MS;
        return undefined;
      };
    },
  }),
];
