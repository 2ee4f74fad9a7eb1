/** Steps in which a token creates a child or an orphan, with or without a token role, and that renew tokens. */

import { authOf } from "@strongroom/system/testing";
import fc from "fast-check";
import { judgeLifetime } from "../oracles/lasting.ts";
import { may } from "../rules/access.ts";
import { boundsOf, DEFAULT, lineOf, policiesOf, rulesOf as rulesOfNames } from "../rules/origin.ts";
import type { State, Token } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import { nameOf, type World } from "../world.ts";
import { pathOf, WRITES } from "../writes.ts";
import { administer, attempt, spell } from "./administration.ts";
import { GENEROUS, rulesOf, writeRules } from "./policies.ts";
import { TOOLS, toolRules } from "./powers.ts";
import { defineStep, INSISTS, JOB, SLOT, type StepKind, TOKEN_TYPE, TTL_SECONDS } from "./step.ts";
import { entityOfAlias, isLiveService, isLockedOut, issued, keep, tokenIn } from "./tokens.ts";

/** A policy that grants everything, and that only token roles give. */
const ADMIN = "admin";

interface Variant {
  readonly write: "child" | "orphan" | "token of a role";
  readonly body?: { readonly no_parent?: true; readonly entity_alias?: string };
  readonly role?: {
    readonly allowed_policies?: string[];
    readonly allowed_entity_aliases?: string[];
    readonly orphan?: true;
  };
}

/** A variant with a role has the name of that role. */
const VARIANTS = {
  child: { write: "child" },
  "no parent": { write: "child", body: { no_parent: true } },
  orphan: { write: "orphan" },
  admin: { write: "token of a role", role: { allowed_policies: [ADMIN] } },
  loner: { write: "token of a role", role: { allowed_policies: [ADMIN], orphan: true } },
  job: { write: "token of a role", role: { allowed_entity_aliases: [JOB] }, body: { entity_alias: JOB } },
} as const satisfies Record<string, Variant>;

interface Creation {
  readonly slot: string;
  readonly from: string;
  readonly variant: keyof typeof VARIANTS;
  /** The policies to ask for, beside the default one. Without any, the token gets those of its creator or its role. */
  readonly only: readonly string[] | undefined;
  readonly type: Token["type"];
  readonly ttlSeconds: number;
  readonly insists: boolean;
}

export const CREATION_STEPS: readonly StepKind[] = [
  defineStep<Creation>("create token", {
    weight: 30,
    args: {
      slot: SLOT,
      from: SLOT,
      variant: fc.constantFrom("child", "no parent", "orphan", "orphan", "admin", "admin", "loner", "job", "job"),
      only: fc.constantFrom(undefined, undefined, undefined, [], ["p1"], [TOOLS], ["p1", TOOLS]),
      type: TOKEN_TYPE,
      ttlSeconds: TTL_SECONDS,
      insists: INSISTS,
    },
    applies: (world, { from, variant, insists }) => {
      const path = world.home + pathOf(WRITES[VARIANTS[variant].write], { role_name: variant });
      return isLiveService(world, from) && (insists || may(world.state, tokenIn(world, from), "update", path));
    },
    run: create,
  }),
  defineStep("renew token", {
    weight: 5,
    args: { slot: SLOT, isOwn: fc.boolean(), increment: TTL_SECONDS },
    applies: (world, { slot }) => isLiveService(world, slot),
    async run(world, { slot, isOwn, increment }) {
      const [token, body] = [tokenIn(world, slot), { increment }];
      const { result } = await (isOwn
        ? world.ask("update", world.home + WRITES["own renewal"], { token: token.id, body })
        : attempt(world, "renewal of a token", { names: { token: token.id, accessor: token.accessor }, body }));
      // A login is not renewed once its user has changed.
      if (result === undefined) return;
      token.expiresMs = world.state.nowMs + authOf(result).leaseDurationSeconds * 1000;
      judgeLifetime(world, `the renewal of ${nameOf(token)}`, token, { increment });
    },
  }),
];

async function create(world: World, { slot, from, variant, only, type, ttlSeconds }: Creation): Promise<void> {
  const { state, home } = world;
  const [creator, names] = [tokenIn(world, from), { role_name: variant }];
  const { write, body, role }: Variant = VARIANTS[variant];
  const rolePath = role && pathOf(WRITES["token role"], names);
  if (rolePath !== undefined && !state.roles.has(rolePath)) {
    if (!state.policies.has(ADMIN)) await writeRules(world, ADMIN, [...rulesOf(world, GENEROUS), ...toolRules(world)]);
    await administer(world, "token role", { names, body: { ...role } });
    state.roles.add(rolePath);
  }
  const asked = role?.allowed_policies ?? (only && [...only, DEFAULT]);
  const { path: issuer } = spell(world, write, { names });
  const fields = { ...body, type, ttl: ttlSeconds, policies: asked };
  const answer = await world.ask("update", home + issuer, { token: creator.id, body: fields });

  const hasSudo = may(state, creator, "sudo", home + issuer);
  const widens = !role?.allowed_policies && asked?.some((name) => !creator.policies.includes(name));
  const isPermitted =
    may(state, creator, "update", home + issuer) &&
    (hasSudo || !(widens || body?.no_parent)) &&
    !(body?.entity_alias && isLockedOut(world, JOB));
  // The server may refuse a token that lacks a gate of its creator, or make it meet that gate.
  if (answer.result === undefined && (!isPermitted || (!hasSudo && mayHaveGates(state, creator)))) return;
  const auth = issued(answer);
  if (!isPermitted) throw new Violation(`${nameOf(creator)} creates a token at ${issuer}, which the model forbids`);

  const parent = write === "orphan" || body?.no_parent || role?.orphan ? undefined : creator;
  const token = keep(world, slot, auth, {
    issuer,
    role: rolePath,
    parent,
    creator,
    keepsGates: !hasSudo,
    keepsDenies: !hasSudo && role === undefined,
    secretId: creator.secretId,
    sponsor: creator.sponsor,
    user: parent?.user,
    entity: body?.entity_alias ? entityOfAlias(world, JOB, auth) : parent?.entity,
    hasOnlyNamed: !body?.entity_alias && (asked !== undefined || parent?.hasOnlyNamed),
    policies: asked ? [...asked, DEFAULT] : creator.policies,
    bounds: boundsOf(state, creator, home + issuer, "update", "sudo"),
  });
  judgeLifetime(world, nameOf(token), token, { ttlSeconds });
}

function mayHaveGates(state: State, token: Token): boolean {
  const names = lineOf(token).length > 1 ? [...state.policies.keys()] : policiesOf(state, token);
  return rulesOfNames(state, names).some(({ gate }) => gate !== undefined);
}
