/** Steps that take credentials with leases, and renew them. */

import { present } from "@strongroom/runtime";
import fc from "fast-check";
import { judgeLifetime } from "../oracles/lasting.ts";
import { may } from "../rules/access.ts";
import { boundsOf } from "../rules/origin.ts";
import type { Answer } from "../server/answer.ts";
import { Violation } from "../violation.ts";
import { nameOf, type World } from "../world.ts";
import { attempt } from "./administration.ts";
import { defineStep, INSISTS, placeIsOpen, SLOT, type StepKind, TTL_SECONDS } from "./step.ts";
import { tokenIn } from "./tokens.ts";

const LEASE_SECONDS = 1000;

const credentials = ({ place }: World): string => `${place}leased/creds/app`;

class Engine {
  isMounted = false;
}

export const LEASE_STEPS: readonly StepKind[] = [
  defineStep("take lease", {
    weight: 14,
    args: { slot: SLOT, insists: INSISTS },
    applies: (world, { slot, insists }) =>
      placeIsOpen(world) && (insists || may(world.state, tokenIn(world, slot), "read", credentials(world))),
    async run(world, { slot }) {
      await mountEngine(world);
      const [{ state }, owner, path] = [world, tokenIn(world, slot), credentials(world)];
      const answer = await world.ask("read", path, { token: owner.id });
      const granted = leaseOf(world, answer);
      if ((granted !== undefined) !== may(state, owner, "read", path))
        throw new Violation(`the model disagrees with a lease for ${nameOf(owner)}: ${answer.text}`);
      if (granted === undefined) return;
      const credential = answer.data["credential"] as string;
      const lease = { ...granted, credential, owner, bounds: boundsOf(state, owner, path, "read"), isCutOff: false };
      state.leases.push(lease);
      const ttlSeconds = Math.min(LEASE_SECONDS, (owner.expiresMs - state.nowMs) / 1000);
      judgeLifetime(world, `a lease of ${nameOf(owner)}`, lease, { ttlSeconds });
    },
  }),
  defineStep("renew lease", {
    weight: 10,
    args: { back: fc.nat(1), increment: TTL_SECONDS },
    applies: (world, { back }) => placeIsOpen(world) && back < world.state.leases.length,
    async run(world, { back, increment }) {
      const lease = present(world.state.leases.at(-1 - back), "there are that many");
      const names = { lease_id: lease.id, url_lease_id: lease.id };
      const renewed = leaseOf(world, await attempt(world, "renewal of a lease", { names, body: { increment } }));
      if (renewed === undefined) return;
      lease.expiresMs = renewed.expiresMs;
      judgeLifetime(world, `the renewal of a lease of ${nameOf(lease.owner)}`, lease, { increment });
    },
  }),
];

async function mountEngine(world: World): Promise<void> {
  if (world.part(Engine).isMounted) return;
  await world.operate("update", `${world.place}sys/mounts/leased`, { type: "lease-test" });
  await world.operate("update", `${world.place}leased/roles/app`, { ttl: LEASE_SECONDS });
  world.part(Engine).isMounted = true;
}

function leaseOf(
  { state }: World,
  { result }: Answer,
): { readonly id: string; readonly expiresMs: number } | undefined {
  const lease = result?.kind === "data" ? result.lease : undefined;
  return lease && { id: lease.leaseId, expiresMs: state.nowMs + lease.ttlSeconds * 1000 };
}
