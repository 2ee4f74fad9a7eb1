/** Steps that invite a guest, try the links, and change a user's own password. */

import { present } from "@strongroom/runtime";
import fc from "fast-check";
import { endOfInvitation, may } from "../rules/access.ts";
import { ancestorsOf, boundsOf } from "../rules/origin.ts";
import type { Token } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import { nameOf, type World } from "../world.ts";
import { defineStep, homeIsOpen, KEYS, SLOT, type StepKind } from "./step.ts";
import { endLogins, isLiveService, issued, tokenIn } from "./tokens.ts";

const PASSWORD = "a chosen password";

class Guests {
  count = 0;
  /** The links that are replaced, withdrawn or used. */
  readonly dead: { readonly path: string; readonly secret: string }[] = [];
}

const isInvited = (world: World): boolean => homeIsOpen(world) && world.state.invitation !== undefined;

export const INVITATION_STEPS: readonly StepKind[] = [
  defineStep("invite", {
    weight: 7,
    args: { slot: SLOT, isNew: fc.boolean() },
    applies: homeIsOpen,
    async run(world, { slot, isNew }) {
      const [{ state, home }, owner, guests] = [world, tokenIn(world, slot), world.part(Guests)];
      const earlier = isNew ? undefined : state.invitation;
      const name = earlier?.name ?? `guest-${++guests.count}`;
      const path = `${home}identity/invitation/${name}`;
      const { result, data } = await world.ask("update", path, { token: owner.id });
      if (result === undefined) return;
      if (!may(state, owner, "update", path)) throw new Violation(`${nameOf(owner)} invites without the right`);
      if (earlier !== undefined) guests.dead.push(earlier);
      const bounds = boundsOf(state, owner, path, "update");
      const secret = data["secret"] as string;
      const inviters = [...(earlier?.inviters ?? []), owner];
      state.invitation = { kind: "standing", name, path, secret, inviters, owner, bounds, isCutOff: false };
    },
  }),
  defineStep("accept invitation", { weight: 4, args: {}, applies: isInvited, run: accept }),
  defineStep("withdraw invitation", {
    weight: 1,
    args: {},
    applies: isInvited,
    async run(world) {
      const invitation = present(world.state.invitation, "the step applies");
      await world.operate("delete", invitation.path);
      world.part(Guests).dead.push(invitation);
      world.state.invitation = undefined;
    },
  }),
  defineStep("change own password", {
    weight: 2,
    args: { slot: SLOT, endsOthers: fc.boolean() },
    // After a merge, the entity's alias may name the other user.
    applies(world, { slot }) {
      const { user = "", entity } = tokenIn(world, slot);
      const isOwn = entity?.ids.length === 1 && world.state.entities.get(user) === entity;
      return isLiveService(world, slot) && isOwn && world.state.users.has(user);
    },
    run: (world, { slot, endsOthers }) => changePassword(world, tokenIn(world, slot), endsOthers),
  }),
];

async function accept(world: World): Promise<void> {
  const { state, home, tally } = world;
  const [invitation, { dead }] = [present(state.invitation, "the step applies"), world.part(Guests)];
  const send = ({ path, secret }: (typeof dead)[number]) =>
    world.ask("update", `${path}/accept`, { token: null, body: { secret, password: PASSWORD } });
  for (const link of dead.slice(-2)) if ((await send(link)).result) throw new Violation("a dead link sets a password");
  const [reason, { result, text }] = [endOfInvitation(state, invitation), await send(invitation)];
  if (reason !== undefined && result !== undefined) throw new Violation(`a link sets a password, but ${reason}`);
  if (reason !== undefined) return tally.reached("an invitation ends with its inviter's authority");
  // The model does not follow the roles behind a created token.
  const isLogin = invitation.owner.creator === undefined && invitation.owner.user !== undefined;
  if (result === undefined && isLogin) throw new Violation(`a link is refused, although the model permits it: ${text}`);
  if (result === undefined) return;
  tally.reached("an invitation is accepted");
  dead.push(invitation);
  state.inviters.push(...invitation.inviters);
  state.invitation = undefined;
  const login = { token: null, body: { password: PASSWORD } };
  const { token } = issued(await world.ask("update", `${home}auth/userpass/login/${invitation.name}`, login));
  // The guest has none of the inviter's rights, and `ask` fails for any value.
  for (const key of KEYS) await world.ask("read", world.secret(key), { token });
}

async function changePassword(world: World, token: Token, endsOthers: boolean): Promise<void> {
  const { state, home } = world;
  await world.operate("update", `${home}sys/auth/userpass/tune`, { options: { password_change: "true" } });
  const body = { old_password: "pw", new_password: PASSWORD, end_other_logins: endsOthers };
  const request = world.ask("update", `${home}identity/password`, { token: token.id, body });
  const { result, text } = await world.cluster.sweepDuring(request);
  if (result === undefined) throw new Violation(`${nameOf(token)} cannot change its password: ${text}`);
  const own = ancestorsOf(token).at(-1);
  for (const each of endsOthers ? state.tokens : [])
    each.isRevoked ||= each !== own && each.issuer === `auth/userpass/login/${token.user}`;
  await world.operate("update", `${home}auth/userpass/users/${token.user}/password`, { password: "pw" });
  endLogins(world, token.user);
}
