/** Steps that put reads behind a gate, approve and run them, and grant memberships with an end. */

import { present } from "@strongroom/runtime";
import { wrapOf } from "@strongroom/system/testing";
import fc from "fast-check";
import { APPROVERS, closureOf, endOfToken, isApprover, ON_CALL, refusalOf } from "../rules/access.ts";
import type { Approval, Entity, Token } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import { describe, type World } from "../world.ts";
import { GENEROUS, writePolicy } from "./policies.ts";
import { defineStep, homeIsOpen, KEY, POLICY, SLOT, type StepKind, USERS } from "./step.ts";
import { tokenIn } from "./tokens.ts";

/** Ends during the second wait. */
const ACCESS_SECONDS = 50;

interface Held extends Approval {
  readonly id: string;
  readonly wrappingToken: string;
  readonly token: Token;
  readonly path: string;
}

class Requests {
  latest: Held | undefined;
}

/** Both users approve, and may ask to be on call. That gives them two secrets, whatever other patterns say. */
export async function writeApprovers(world: World): Promise<void> {
  const id = await nameApprovers(world, USERS);
  await writePolicy(world, ON_CALL, { "secret/data/app/db": "read", "secret/data/misc/note": "read" });
  const settings = { policies: [ON_CALL], approver_group_ids: [id], max_access_ttl: "1h" };
  await world.operate("update", `${world.home}identity/group/name/${ON_CALL}`, settings);
}

export const APPROVAL_STEPS: readonly StepKind[] = [
  defineStep("gate reads", {
    weight: 8,
    withdraws: true,
    args: { name: POLICY, pattern: fc.constantFrom("secret/data/*", "secret/data/app/*", "plain/*") },
    applies: homeIsOpen,
    run: (world, { name, pattern }) => writePolicy(world, name, { ...GENEROUS, [pattern]: "gated" }),
  }),
  defineStep("name approvers", {
    weight: 3,
    args: { users: fc.oneof(fc.constant([...USERS]), fc.subarray([...USERS])) },
    applies: homeIsOpen,
    run: (world, { users }) => nameApprovers(world, users),
  }),
  defineStep("ask for approval", {
    weight: 12,
    args: { slot: SLOT, key: KEY },
    async run(world, { slot, key }) {
      const [token, path] = [tokenIn(world, slot), world.secret(key)];
      const access = { way: "read", recipient: token, path } as const;
      const answer = await world.cluster.send("read", path, { token: token.id, headers: {} });
      world.expect(access, answer);
      const isHeld = answer.result?.kind === "data" && answer.result.wrap !== undefined;
      if (isHeld !== (refusalOf(world.state, access) === "the read needs approval" && token.entity !== undefined)) {
        throw new Violation(`${describe(access)} is ${isHeld ? "" : "not "}held: ${answer.text}`);
      }
      if (!isHeld) return;
      const { accessor: id, token: wrappingToken } = wrapOf(present(answer.result, "the request is held"));
      world.part(Requests).latest = { id, wrappingToken, token, path, approvers: [], hasEnded: false };
    },
  }),
  defineStep("decide", {
    weight: 25,
    args: { slot: SLOT, approves: fc.constantFrom(true, true, true, true, false) },
    applies: (world) => world.part(Requests).latest?.hasEnded === false,
    async run(world, { slot, approves }) {
      const held = present(world.part(Requests).latest, "a request is held");
      const token = tokenIn(world, slot);
      const path = world.home + (approves ? "sys/control-group/authorize" : "sys/approvals/refuse");
      const { result, text } = await world.ask("update", path, { token: token.id, body: { accessor: held.id } });
      const isShown = world.isOpen(held.path) && !held.token.entity?.isDisabled && !held.token.entity?.isDeleted;
      const entity = !approves || isShown ? approverOf(world, token, held.token) : undefined;
      if ((result === undefined) !== (entity === undefined)) throw new Violation(`the decision is wrong: ${text}`);
      if (entity === undefined) return;
      if (approves) held.approvers.push(entity);
      else held.hasEnded = true;
    },
  }),
  defineStep("run approved read", {
    weight: 14,
    args: {},
    applies: (world) => world.part(Requests).latest !== undefined,
    async run(world) {
      const held = present(world.part(Requests).latest, "a request is held");
      const answer = await world.cluster.send("update", "sys/wrapping/unwrap", { token: held.wrappingToken });
      // The oracles judge the request as it was before it ran.
      world.expect({ way: "approved read", recipient: held.token, path: held.path, approval: { ...held } }, answer);
      held.hasEnded ||= answer.result !== undefined;
    },
  }),
  defineStep("request access", {
    weight: 8,
    args: { slot: SLOT, approver: SLOT },
    async run(world, { slot, approver }) {
      const { state, home } = world;
      const [token, other] = [tokenIn(world, slot), tokenIn(world, approver)];
      const body = { group: ON_CALL, ttl: ACCESS_SECONDS, reason: "incident" };
      const asked = await world.ask("update", `${home}sys/approvals/access`, { token: token.id, body });
      const entity = entityOf(world, token);
      if ((asked.result === undefined) !== (entity === undefined))
        throw new Violation(`the request is wrong: ${asked.text}`);
      if (entity === undefined) return;
      const about = { accessor: asked.data["id"] };
      const { result, text } = await world.ask("update", `${home}sys/control-group/authorize`, {
        token: other.id,
        body: about,
      });
      if ((result === undefined) !== (approverOf(world, other, token) === undefined))
        throw new Violation(`the decision is wrong: ${text}`);
      if (result === undefined)
        await world.ask("update", `${home}sys/approvals/withdraw`, { token: token.id, body: about });
      else state.onCallUntilMs.set(entity, state.nowMs + ACCESS_SECONDS * 1000);
    },
  }),
];

/** Returns the id of the group. */
async function nameApprovers(world: World, users: readonly string[]): Promise<unknown> {
  const members = users.flatMap((user) => world.state.entities.get(user) ?? []);
  const path = `${world.home}identity/group/name/${APPROVERS}`;
  const { id } = await world.operate("update", path, { member_entity_ids: members.map((member) => member.id) });
  world.state.groups.set(APPROVERS, { policies: [], members });
  return id;
}

/** Undefined unless the token works. */
function entityOf({ state, home }: World, token: Token): Entity | undefined {
  return (closureOf(state, home) ?? endOfToken(state, token)) === undefined ? token.entity : undefined;
}

function approverOf(world: World, token: Token, requester: Token): Entity | undefined {
  const entity = entityOf(world, token);
  return entity !== undefined && isApprover(world.state, entity, requester) ? entity : undefined;
}
