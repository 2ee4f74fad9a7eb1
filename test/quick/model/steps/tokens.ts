/** Steps that log in and out, and that revoke service and batch tokens. */

import { present } from "@strongroom/runtime";
import { authOf } from "@strongroom/system/testing";
import { endOfToken } from "../rules/access.ts";
import { ancestorsOf } from "../rules/origin.ts";
import type { Entity, Token } from "../rules/state.ts";
import { isRefused } from "../rules/trash.ts";
import type { Answer } from "../server/answer.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { WRITES } from "../writes.ts";
import { administer } from "./administration.ts";
import { defineStep, hasEntity, homeIsOpen, SLOT, type StepKind, TOKEN_TYPE, TTL_SECONDS, USER } from "./step.ts";

type Auth = ReturnType<typeof authOf>;

interface Login {
  readonly slot: string;
  readonly user: string;
  readonly type: Token["type"];
  readonly ttlSeconds: number;
}

export class Slots {
  readonly tokens = new Map<string, Token>();
}

export function tokenIn(world: World, slot: string): Token {
  return present(world.part(Slots).tokens.get(slot), "each slot has a token from the start");
}

export async function logIn(world: World, { slot, user, type, ttlSeconds }: Login): Promise<void> {
  const { state, home } = world;
  const issuer = `auth/userpass/login/${user}`;
  await world.operate("update", `${home}auth/userpass/users/${user}`, { token_type: type, token_ttl: ttlSeconds });
  const auth = issued(await world.ask("update", home + issuer, { token: null, body: { password: "pw" } }));
  const [entity, policies] = [entityOfAlias(world, user, auth), state.users.get(user)?.policies ?? []];
  keep(world, slot, auth, { issuer, user, entity, policies, bounds: [] });
}

export function issued({ result, text }: Answer): Auth {
  if (result === undefined) throw new Violation(`a client gets no token, although the model permits it: ${text}`);
  return authOf(result);
}

export function isLockedOut({ state }: World, alias: string): boolean {
  return isRefused(state, alias);
}

/** Returns the entity of a new token. The first token of an alias creates it. */
export function entityOfAlias({ state }: World, alias: string, { entityId: id }: Auth): Entity {
  const entity = state.entities.get(alias) ?? { id, ids: [id], policies: [], isDisabled: false, isDeleted: false };
  if (entity.id !== id) throw new Violation(`a token of ${alias} has another entity than its alias`);
  state.entities.set(alias, entity);
  return entity;
}

/** Adds a new token to the model, and puts it into a slot. */
export function keep(
  world: World,
  slot: string,
  { token: id, accessor, tokenType: type, leaseDurationSeconds }: Auth,
  origin: Omit<Token, "kind" | "id" | "accessor" | "type" | "namespace" | "expiresMs" | "isRevoked">,
): Token {
  const expiresMs = world.state.nowMs + leaseDurationSeconds * 1000;
  const token: Token = {
    kind: "token",
    id,
    accessor,
    type,
    namespace: world.home,
    expiresMs,
    isRevoked: false,
    ...origin,
  };
  world.state.tokens.push(token);
  world.part(Slots).tokens.set(slot, token);
  return token;
}

/** Revokes the tokens that match, and cuts off the links, webhooks and references that any such token has written. */
export function endAccess({ state }: World, matches: (token: Token) => boolean): void {
  for (const token of state.tokens) token.isRevoked ||= matches(token);
  for (const each of [...state.standing.values(), state.invitation]) if (each) each.isCutOff ||= matches(each.owner);
}

/** The tokens of a user's logins are refused from now on. As after a logout, their leases go on. */
export function endLogins({ state }: World, user: string | undefined): void {
  for (const token of state.tokens) if (token.user === user) token.isLoggedOut = true;
}

export function isLiveService(world: World, slot: string): boolean {
  const token = tokenIn(world, slot);
  return homeIsOpen(world) && token.type === "service" && endOfToken(world.state, token) === undefined;
}

export const LOG_IN: StepKind = defineStep("log in", {
  weight: 16,
  args: { slot: SLOT, user: USER, type: TOKEN_TYPE, ttlSeconds: TTL_SECONDS },
  applies: (world, { user }) => homeIsOpen(world) && world.state.users.has(user) && !isLockedOut(world, user),
  run: logIn,
});

export const REVOCATION_STEPS: readonly StepKind[] = [
  defineStep("revoke token", {
    weight: 4,
    withdraws: true,
    args: { slot: SLOT },
    applies: (world, { slot }) => isLiveService(world, slot),
    async run(world, { slot }) {
      const token = tokenIn(world, slot);
      const names = { token: token.id, accessor: token.accessor };
      await world.cluster.sweepDuring(administer(world, "revocation of a token", { names }));
      token.isRevoked = true;
    },
  }),
  defineStep("log out", {
    weight: 3,
    args: { slot: SLOT },
    applies: (world, { slot }) => isLiveService(world, slot),
    async run(world, { slot }) {
      const token = tokenIn(world, slot);
      const { result, text } = await world.ask("update", world.home + WRITES.logout, { token: token.id });
      if (result === undefined) throw new Violation(`a token cannot log out: ${text}`);
      token.isLoggedOut = true;
    },
  }),
  defineStep("revoke logins", {
    weight: 3,
    withdraws: true,
    args: { user: USER },
    applies: homeIsOpen,
    async run(world, { user }) {
      const names = { prefix: `auth/userpass/login/${user}` };
      await world.cluster.sweepDuring(administer(world, "revocation by path", { names }));
      endAccess(world, (token) => token.user === user);
    },
  }),
  defineStep("revoke batch tokens of entity", {
    weight: 2,
    withdraws: true,
    args: { user: USER },
    applies: hasEntity,
    async run(world, { user }) {
      const { entities, tokens, standing, invitation } = world.state;
      const entity = entities.get(user);
      await world.operate("update", `${world.home}auth/token/revoke-batch`, { entity_id: entity?.id });
      for (const token of tokens) token.isRevoked ||= token.entity === entity && token.type === "batch";
      for (const each of [...standing.values(), invitation])
        if (each) each.isCutOff ||= ancestorsOf(each.owner).some((one) => one.entity === entity);
    },
  }),
];
