/** Steps that begin, move and end memberships of `on-call`, and that decide which powers only its members have. */

import { present } from "@strongroom/runtime";
import fc from "fast-check";
import { APPROVERS } from "../rules/access.ts";
import { membershipsOf, ON_CALL, setEnd } from "../rules/origin.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import type { Names } from "../writes.ts";
import { administer } from "./administration.ts";
import { decide, isPerson } from "./approvals.ts";
import { entityOf, writeGroup } from "./people.ts";
import { rulesOf, writeRules } from "./policies.ts";
import { ALL_POWERS, toolRules, writeTools } from "./powers.ts";
import { defineStep, hasEntity, homeIsOpen, PERSON, SLOT, type StepKind } from "./step.ts";
import { tokenIn } from "./tokens.ts";

/** Ends during the second wait. */
const ACCESS_SECONDS = 50;

/** Its members have all powers, and two secrets, whatever other patterns say. */
export async function writeOnCall(world: World): Promise<void> {
  const reads = rulesOf(world, { "secret/data/app/db": "read", "secret/data/misc/note": "read" });
  await writeRules(world, ON_CALL, [...reads, ...toolRules(world)]);
  const settings = { approver_group_ids: [world.state.groups.get(APPROVERS)?.id], max_access_ttl: "1h" };
  await writeGroup(world, ON_CALL, { policies: [ON_CALL], users: [] }, settings);
}

export const MEMBERSHIP_STEPS: readonly StepKind[] = [
  defineStep("leave powers to members", {
    weight: 3,
    args: { lasting: fc.subarray([...ALL_POWERS], { maxLength: 4 }) },
    applies: homeIsOpen,
    run: (world, { lasting }) => writeTools(world, lasting),
  }),
  defineStep("grant membership", {
    weight: 14,
    args: { user: PERSON, ttl: fc.constantFrom(20, ACCESS_SECONDS, 110, 5000, 5000) },
    applies: hasEntity,
    async run(world, { user, ttl }) {
      await administer(world, "membership", { names: namesOf(world, user), body: { ttl } });
      setEnd(world.state, entityOf(world, user), world.state.nowMs + ttl * 1000);
    },
  }),
  defineStep("end membership", {
    weight: 7,
    args: { user: PERSON },
    applies: (world, args) =>
      hasEntity(world, args) && membershipsOf(world.state, entityOf(world, args.user)).length > 0,
    async run(world, { user }) {
      await administer(world, "membership", { action: "delete", names: namesOf(world, user) });
      setEnd(world.state, entityOf(world, user), world.state.nowMs);
    },
  }),
  defineStep("request access", {
    weight: 4,
    args: { slot: SLOT, approver: SLOT },
    async run(world, args) {
      const { state, home } = world;
      const [requester, approver] = [tokenIn(world, args.slot), tokenIn(world, args.approver)];
      const id = await requestAccess(world, args.slot);
      if (id === undefined) return;
      if (await decide(world, { id, requester, approver, approves: true, isOpen: true })) {
        const entity = present(requester.entity, "only an entity can ask");
        const ends = membershipsOf(state, entity).map(({ endMs }) => endMs);
        setEnd(state, entity, Math.max(state.nowMs + ACCESS_SECONDS * 1000, ...ends));
      } else
        await world.ask("update", `${home}sys/approvals/withdraw`, { token: requester.id, body: { accessor: id } });
    },
  }),
];

/** Returns the ID of the request, or undefined if the token cannot ask. */
export async function requestAccess(world: World, slot: string): Promise<unknown> {
  const [token, body] = [tokenIn(world, slot), { group: ON_CALL, ttl: ACCESS_SECONDS, reason: "incident" }];
  const { result, data, text } = await world.ask("update", `${world.home}sys/approvals/access`, {
    token: token.id,
    body,
  });
  if ((result !== undefined) !== isPerson(world, token)) throw new Violation(`the request is wrong: ${text}`);
  return data["id"];
}

function namesOf(world: World, user: string): Names {
  return { group_id: world.state.groups.get(ON_CALL)?.id, entity_id: entityOf(world, user).id };
}
