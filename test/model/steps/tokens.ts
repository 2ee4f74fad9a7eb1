/** Steps that issue and revoke service and batch tokens. */

import { present } from "@strongroom/runtime";
import { authOf } from "@strongroom/system/testing";
import fc from "fast-check";
import { endOfToken } from "../rules/access.ts";
import type { Token } from "../rules/state.ts";
import type { Answer } from "../server/answer.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { defineStep, homeIsOpen, SLOT, type StepKind, TOKEN_TYPE, USER } from "./step.ts";

/** A token of 100 seconds ends during a wait, never between two other steps. */
const TTL_SECONDS = fc.constantFrom(86_400, 86_400, 100);

interface Wanted {
  readonly slot: string;
  readonly type: Token["type"];
  readonly ttlSeconds: number;
}

export class Slots {
  readonly tokens = new Map<string, Token>();
}

export function tokenIn(world: World, slot: string): Token {
  return present(world.part(Slots).tokens.get(slot), "each slot has a token from the start");
}

export async function logIn(world: World, { user, ...wanted }: Wanted & { readonly user: string }): Promise<void> {
  const { state, home } = world;
  const settings = { token_type: wanted.type, token_ttl: wanted.ttlSeconds };
  await world.operate("update", `${home}auth/userpass/users/${user}`, settings);
  const answer = await world.ask("update", `${home}auth/userpass/login/${user}`, {
    token: null,
    body: { password: "pw" },
  });
  const auth = issued(answer);
  const entity = state.entities.get(user) ?? { id: auth.entityId, policies: [], isDisabled: false, isDeleted: false };
  state.entities.set(user, entity);
  keep(world, wanted, auth, { user, entity, policies: state.users.get(user)?.policies ?? [] });
}

/** Revokes the tokens that match, and cuts off the links and webhooks that any such token has written. */
export function endAccess({ state }: World, matches: (token: Token) => boolean): void {
  for (const token of state.tokens) token.isRevoked ||= matches(token);
  for (const standing of state.standing.values()) standing.isCutOff ||= matches(standing.owner);
}

const isLiveService = (world: World, slot: string): boolean => {
  const token = tokenIn(world, slot);
  return homeIsOpen(world) && token.type === "service" && endOfToken(world.state, token) === undefined;
};

export const TOKEN_STEPS: readonly StepKind[] = [
  defineStep("log in", {
    weight: 16,
    args: { slot: SLOT, user: USER, type: TOKEN_TYPE, ttlSeconds: TTL_SECONDS },
    applies: (world, { user }) =>
      homeIsOpen(world) && world.state.users.has(user) && world.state.entities.get(user)?.isDisabled !== true,
    run: logIn,
  }),
  defineStep("create child token", {
    weight: 6,
    args: { slot: SLOT, from: SLOT, type: TOKEN_TYPE, ttlSeconds: TTL_SECONDS },
    applies: (world, { from }) => isLiveService(world, from),
    async run(world, { from, ...wanted }) {
      const parent = tokenIn(world, from);
      const body = { type: wanted.type, ttl: wanted.ttlSeconds };
      const auth = issued(await world.ask("update", `${world.home}auth/token/create`, { token: parent.id, body }));
      keep(world, wanted, auth, { user: parent.user, entity: parent.entity, policies: parent.policies, parent });
    },
  }),
  defineStep("revoke token", {
    weight: 4,
    withdraws: true,
    args: { slot: SLOT },
    applies: (world, { slot }) => isLiveService(world, slot),
    async run(world, { slot }) {
      const token = tokenIn(world, slot);
      const body = { accessor: token.accessor };
      await world.cluster.sweepDuring(world.operate("update", `${world.home}auth/token/revoke-accessor`, body));
      token.isRevoked = true;
    },
  }),
  defineStep("revoke logins", {
    weight: 3,
    withdraws: true,
    args: { user: USER },
    applies: homeIsOpen,
    async run(world, { user }) {
      const path = `${world.home}sys/leases/revoke-prefix/auth/userpass/login/${user}`;
      await world.cluster.sweepDuring(world.operate("update", path, {}));
      endAccess(world, (token) => token.user === user);
    },
  }),
  defineStep("revoke batch tokens of entity", {
    weight: 2,
    withdraws: true,
    args: { user: USER },
    applies: (world, { user }) => homeIsOpen(world) && world.state.entities.has(user),
    async run(world, { user }) {
      const { entities, tokens, standing } = world.state;
      const entity = entities.get(user);
      await world.operate("update", `${world.home}auth/token/revoke-batch`, { entity_id: entity?.id });
      for (const token of tokens) token.isRevoked ||= token.entity === entity && token.type === "batch";
      for (const each of standing.values()) each.isCutOff ||= each.owner.entity === entity;
    },
  }),
];

function issued({ result, text }: Answer): ReturnType<typeof authOf> {
  if (result === undefined) throw new Violation(`a client gets no token, although the model permits it: ${text}`);
  return authOf(result);
}

function keep(
  world: World,
  { slot, type, ttlSeconds }: Wanted,
  { token: id, accessor }: ReturnType<typeof authOf>,
  origin: Pick<Token, "user" | "entity" | "policies" | "parent">,
): void {
  const expiresMs = world.state.nowMs + ttlSeconds * 1000;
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
}
