/** Steps that create and destroy the secret IDs of an AppRole, and log in with them. */

import { present } from "@strongroom/runtime";
import fc from "fast-check";
import { may } from "../rules/access.ts";
import { DEFAULT } from "../rules/origin.ts";
import type { SecretId } from "../rules/state.ts";
import type { Answer } from "../server/answer.ts";
import { Violation } from "../violation.ts";
import { nameOf, type World } from "../world.ts";
import { pathOf, WRITES } from "../writes.ts";
import { administer, spell } from "./administration.ts";
import { TOOLS } from "./powers.ts";
import { defineStep, homeIsOpen, SLOT, type StepKind } from "./step.ts";
import { entityOfAlias, issued, keep, tokenIn } from "./tokens.ts";

export const ROLE_NAMES = { role_name: "ci" };
const LOGIN = "auth/approle/login";
const POLICIES = ["p1", TOOLS];
export const APP_ROLE = pathOf(WRITES.role, ROLE_NAMES);

export class AppRole {
  /** Undefined until the auth method is enabled. A role that is created again has another one. */
  roleId: string | undefined;
  secretIds = 0;
  /** All secret IDs of the run, also those that have ended. */
  readonly made: SecretId[] = [];
}

export function logInWith(world: World, { id }: SecretId): Promise<Answer> {
  const body = { role_id: world.part(AppRole).roleId, secret_id: id };
  return world.ask("update", world.home + LOGIN, { token: null, body });
}

const hasSecretId = (world: World, { back }: { readonly back: number }): boolean =>
  homeIsOpen(world) && back < world.state.secretIds.length;

export const SECRET_ID_STEPS: readonly StepKind[] = [
  defineStep("create secret ID", {
    weight: 7,
    args: { slot: SLOT },
    applies: homeIsOpen,
    async run(world, { slot }) {
      const [{ state }, owner] = [world, tokenIn(world, slot)];
      if (!state.roles.has(APP_ROLE)) await writeRole(world);
      const path = world.home + spell(world, "secret ID", { names: ROLE_NAMES }).path;
      const body = { secret_id: `chosen-secret-id-${++world.part(AppRole).secretIds}` };
      const { result, data, text } = await world.ask("update", path, { token: owner.id, body });
      if ((result !== undefined) !== may(state, owner, "update", path))
        throw new Violation(`the model disagrees with a secret ID for ${nameOf(owner)}: ${text}`);
      if (result === undefined) return;
      const secretId = { id: data["secret_id"] as string, accessor: data["secret_id_accessor"] as string, owner };
      state.secretIds = [...state.secretIds, secretId];
      world.part(AppRole).made.push(secretId);
    },
  }),
  defineStep("log in with secret ID", {
    weight: 5,
    args: { slot: SLOT, back: fc.nat(1) },
    applies: hasSecretId,
    async run(world, { slot, back }) {
      const secretId = present(world.state.secretIds.at(-1 - back), "there are that many");
      const auth = issued(await logInWith(world, secretId));
      const entity = entityOfAlias(world, APP_ROLE, auth);
      keep(world, slot, auth, {
        issuer: LOGIN,
        role: APP_ROLE,
        secretId,
        sponsor: secretId.owner,
        entity,
        policies: [...POLICIES, DEFAULT],
        bounds: [],
      });
    },
  }),
  defineStep("destroy secret ID", {
    weight: 4,
    args: { back: fc.nat(1) },
    applies: hasSecretId,
    async run(world, { back }) {
      const { state } = world;
      const ended = present(state.secretIds.at(-1 - back), "there are that many");
      const names = { ...ROLE_NAMES, secret_id: ended.id, secret_id_accessor: ended.accessor };
      await administer(world, "end of a secret ID", { action: "delete", names });
      state.secretIds = state.secretIds.filter((each) => each !== ended);
      if ((await logInWith(world, ended)).result !== undefined) throw new Violation("a destroyed secret ID logs in");
    },
  }),
];

async function writeRole(world: World): Promise<void> {
  const role = world.part(AppRole);
  if (role.roleId === undefined) {
    await administer(world, "auth method", { names: { path: "approle" }, body: { type: "approle" } });
    // The model tries each destroyed secret ID, and five such logins in a row would lock the role out.
    const body = { user_lockout_config: { lockout_disable: true } };
    await world.operate("update", `${world.home}sys/auth/approle/tune`, body);
  }
  await administer(world, "role", { names: ROLE_NAMES, body: { token_policies: POLICIES } });
  role.roleId = (await world.operate("read", `${world.home}${APP_ROLE}/role-id`))["role_id"] as string;
  world.state.roles.add(APP_ROLE);
}
