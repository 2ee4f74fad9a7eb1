/** Steps that put reads and writes behind a gate, and approve and run reads. */

import { present } from "@strongroom/runtime";
import { wrapOf } from "@strongroom/system/testing";
import fc from "fast-check";
import { APPROVERS, closureOf, endOfToken, isApprover, may, mayBeGated, refusalOf } from "../rules/access.ts";
import { isSamePerson } from "../rules/origin.ts";
import type { Approval, Token } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import { describe, nameOf, type World } from "../world.ts";
import { writeGroup } from "./people.ts";
import { GENEROUS, writePolicy } from "./policies.ts";
import { defineStep, homeIsOpen, JOB, KEY, SLOT, type StepKind, USERS } from "./step.ts";
import { tokenIn } from "./tokens.ts";

const MAX_READERS = 8;

interface Held extends Approval {
  readonly id: string;
  readonly wrappingToken: string;
  readonly token: Token;
  readonly path: string;
}

class Requests {
  latest: Held | undefined;
  /** The tokens that have approved, by the ID of the request. */
  readonly approvers = new Map<unknown, readonly Token[]>();
}

/** The move of a secret ends the request for it. */
export function endRequestFor(world: World, path: string): void {
  const { latest } = world.part(Requests);
  if (latest?.path === path) latest.hasEnded = true;
}

export function nameApprovers(world: World, users: readonly string[]): Promise<void> {
  return writeGroup(world, APPROVERS, { policies: [], users });
}

/** True if the token works, and has an entity. */
export function isPerson({ state, home }: World, token: Token): boolean {
  return (closureOf(state, home) ?? endOfToken(state, token)) === undefined && token.entity !== undefined;
}

/** "created" stands for the newest token that has another entity than its creator. Such a token seldom stays in its slot. */
function requesterIn(world: World, slot: string): Token {
  if (slot !== "created") return tokenIn(world, slot);
  const isCreated = (token: Token) => token.creator !== undefined && token.creator.entity !== token.entity;
  return world.state.tokens.findLast((token) => isCreated(token) && isPerson(world, token)) ?? tokenIn(world, "t1");
}

interface Decision {
  readonly id: unknown;
  readonly requester: Token;
  readonly approver: Token;
  readonly approves: boolean;
  /** False if the request cannot be approved now, by whichever token. */
  readonly isOpen: boolean;
}

/** Approves or refuses a request. Returns true if the server has taken the decision, and throws `Violation` if it errs. */
export async function decide(world: World, { id, requester, approver, approves, isOpen }: Decision): Promise<boolean> {
  const { state, home } = world;
  const path = home + (approves ? "sys/control-group/authorize" : "sys/approvals/refuse");
  const { result, text } = await world.ask("update", path, { token: approver.id, body: { accessor: id } });
  const isAble = isPerson(world, approver) && (!approves || (isOpen && may(state, approver, "update", path)));
  const isTaken = result !== undefined;
  const { approvers } = world.part(Requests);
  const earlier = approvers.get(id) ?? [];
  if (isTaken && approves) approvers.set(id, [...earlier, approver]);
  // One person counts once, also with tokens of two entities.
  if (approves && !isTaken && earlier.some((each) => each.entity !== approver.entity && isSamePerson(each, approver)))
    return false;
  if (isTaken !== (isAble && isApprover(state, approver, requester))) {
    const outcome = isTaken ? "decides" : `cannot decide (${text})`;
    throw new Violation(`${nameOf(approver)} ${outcome} about a request of ${nameOf(requester)}`);
  }
  const isCreator = approver.entity !== requester.entity && isSamePerson(approver, requester);
  if (isAble && isCreator) world.tally.reached("a creator cannot approve");
  return isTaken;
}

export const APPROVAL_STEPS: readonly StepKind[] = [
  defineStep("gate", {
    weight: 12,
    args: {
      name: fc.constantFrom("p1", "p1", "p1", "p2"),
      pattern: fc.constantFrom("secret/data/*", "secret/data/*", "secret/data/app/*", "plain/*"),
      level: fc.constantFrom("gated", "gated", "gated", "gated writes"),
    },
    applies: homeIsOpen,
    run: (world, { name, pattern, level }) => writePolicy(world, name, { ...GENEROUS, [pattern]: level }),
  }),
  defineStep("lift gate", {
    weight: 4,
    args: {},
    applies: homeIsOpen,
    run: (world) => writePolicy(world, "p1", GENEROUS),
  }),
  defineStep("read with created tokens", {
    weight: 8,
    args: { key: KEY },
    async run(world, { key }) {
      const { state, cluster } = world;
      const path = world.secret(key);
      // A gate may come long after a token has left its slot.
      const created = state.tokens.filter((token) => token.keepsGates && endOfToken(state, token) === undefined);
      for (const recipient of created.filter((token) => mayBeGated(state, token, "read", path)).slice(-MAX_READERS))
        world.expect({ way: "read", recipient, path }, await cluster.send("read", path, { token: recipient.id }));
    },
  }),
  defineStep("name approvers", {
    weight: 3,
    args: { users: fc.oneof(fc.constant([...USERS, JOB]), fc.subarray([...USERS, JOB])) },
    applies: homeIsOpen,
    run: (world, { users }) => nameApprovers(world, users),
  }),
  defineStep("ask for approval", {
    weight: 24,
    args: { slot: fc.oneof(SLOT, fc.constant("created")), key: KEY },
    applies: (world, { slot, key }) => mayBeGated(world.state, requesterIn(world, slot), "read", world.secret(key)),
    async run(world, { slot, key }) {
      const [token, path] = [requesterIn(world, slot), world.secret(key)];
      const access = { way: "read", recipient: token, path } as const;
      const answer = await world.cluster.send("read", path, { token: token.id, headers: {} });
      world.expect(access, answer);
      const isHeld = answer.result?.kind === "data" && answer.result.wrap !== undefined;
      const reason = refusalOf(world.state, access);
      const isInDoubt = reason === undefined && token.keepsGates === true;
      if (!isInDoubt && isHeld !== (reason?.endsWith("needs approval") === true && token.entity !== undefined)) {
        throw new Violation(`${describe(access)} is ${isHeld ? "" : "not "}held: ${answer.text}`);
      }
      if (!isHeld) return;
      const { accessor: id, token: wrappingToken } = wrapOf(present(answer.result, "the request is held"));
      world.part(Requests).latest = { id, wrappingToken, token, path, approvers: [], hasEnded: false };
    },
  }),
  defineStep("decide", {
    weight: 30,
    args: {
      slot: fc.oneof(SLOT, SLOT, fc.constant("creator")),
      approves: fc.constantFrom(true, true, true, true, false),
    },
    applies: (world) => world.part(Requests).latest?.hasEnded === false,
    async run(world, { slot, approves }) {
      const held = present(world.part(Requests).latest, "a request is held");
      const requester = held.token;
      const approver = slot === "creator" ? (requester.creator ?? requester) : tokenIn(world, slot);
      const isOpen = world.isOpen(held.path) && !requester.entity?.isDisabled && !requester.entity?.isDeleted;
      if (!(await decide(world, { id: held.id, requester, approver, approves, isOpen }))) return;
      if (approves) held.approvers.push(approver);
      else held.hasEnded = true;
    },
  }),
  defineStep("run approved read", {
    weight: 20,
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
];
