/** Steps that offboard a person or a role. */

import fc from "fast-check";
import { judgeExposure } from "../oracles/traced.ts";
import { endOfLife, refusalOf } from "../rules/access.ts";
import { lineOf, sponsorsOf } from "../rules/origin.ts";
import type { SecretId, State, Token } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { gateOfficer } from "./administration.ts";
import { Deliveries } from "./deliveries.ts";
import { APP_ROLE, logInWith } from "./secret-ids.ts";
import { defineStep, KEYS, PERSON, placeIsOpen, type StepKind } from "./step.ts";
import { endAccess, tokenIn } from "./tokens.ts";

interface Offboarding {
  /** The alias of a person, or the path of a role. */
  readonly client: string;
  readonly rotate: boolean;
  /** The step for which the caller would need an approval. */
  readonly gated: "deletion" | "rotation" | undefined;
  /** What becomes of the secret IDs that a person has made. */
  readonly fate: "keep" | "destroy" | "adopt";
}

interface Report {
  readonly clean: boolean;
  readonly problems: readonly string[];
  readonly secrets: readonly { readonly path: string; readonly state: string }[];
}

export const OFFBOARDING_STEPS: readonly StepKind[] = [
  defineStep<Offboarding>("offboard", {
    weight: 8,
    args: {
      client: fc.oneof(PERSON, fc.constantFrom(APP_ROLE, APP_ROLE, "auth/token/roles/admin")),
      rotate: fc.boolean(),
      gated: fc.constantFrom(undefined, undefined, "deletion", "deletion", "rotation"),
      fate: fc.constantFrom("keep", "keep", "destroy", "adopt"),
    },
    applies: (world, { client, rotate }) =>
      placeIsOpen(world) &&
      (world.state.roles.has(client) || world.state.entities.has(client)) &&
      (!rotate || world.state.nowMs >= world.part(Deliveries).claimEndsMs),
    run: offboard,
  }),
];

async function offboard(world: World, offboarding: Offboarding): Promise<void> {
  const { state, tally } = world;
  const { client, rotate, gated } = offboarding;
  const [isRole, entity] = [state.roles.has(client), state.entities.get(client)];
  const isLeavers = (token: Token): boolean =>
    lineOf(token).some((each) => (isRole ? each.role === client : each.entity === entity));
  const fate = isRole ? "keep" : offboarding.fate;
  const report = await send(world, isRole ? client : (entity?.id ?? ""), { ...offboarding, fate });
  const hasOtherLogin = judgeOtherLogins(state, { report, client, isLeavers });

  // The logins with a leaver's secret ID outlast that secret ID.
  const isSponsored = (token: Token): boolean => sponsorsOf(token).some(isLeavers);
  const sponsored = state.tokens.filter(isSponsored);
  const isLeftOver = (token: Token): boolean =>
    isSponsored(token) && !state.secretIds.some((each) => each === token.secretId);
  const leftOver = state.tokens.filter(isLeftOver);
  const logins = leftOver.filter((token) => !endOfLife(state, token) && !isLeavers(token));
  const made =
    client === APP_ROLE ? state.secretIds : secretIdsOf(state, (token) => isLeavers(token) || isSponsored(token));
  const destroyed = fate === "destroy" ? [...made, ...logins.flatMap(({ secretId }) => secretId ?? [])] : [];
  const ends = (token: Token): boolean => isLeavers(token) || comesFrom(token, destroyed);
  endAccess(world, ends);
  for (const each of [...state.leases, state.parcel, state.notices]) if (each && ends(each.owner)) each.isCutOff = true;
  if (entity !== undefined && !isRole) Object.assign(entity, { isDisabled: true, wasOffboarded: true });
  if (fate === "destroy") state.secretIds = state.secretIds.filter((each) => !made.includes(each));
  if (fate === "adopt") for (const each of made) each.owner = tokenIn(world, "operator");
  if (fate === "adopt") for (const each of sponsored) each.sponsor = tokenIn(world, "operator");
  const secretIds = fate === "adopt" ? [] : made;
  const keepsRole = isRole && gated === "deletion";
  if (isRole && !keepsRole) deleteRole(world, client);

  if (report.clean) {
    if (fate === "keep" && logins.length > 0)
      throw new Violation("the offboarding is clean, but a login with a secret ID of the leaver works");
    for (const secretId of secretIds) {
      if ((await logInWith(world, secretId)).result === undefined) continue;
      throw new Violation(
        `the offboarding is clean, but a secret ID ${isRole ? "of the role" : "of the leaver"} logs in`,
      );
    }
    if (isRole && (await world.ask("read", world.home + client)).result?.kind === "data")
      throw new Violation("the offboarding is clean, but the role exists");
    tally.reached("an offboarding is clean");
  } else if (keepsRole) tally.reached("a gate prevents a clean offboarding");
  else if (secretIds.some((each) => state.secretIds.includes(each)))
    tally.reached("a secret ID prevents a clean offboarding");
  // A rotation can fail, a namespace below can be closed, and a login can have left a wrapping token.
  else if (!rotate && !hasOtherLogin && state.locked.size + state.sealed.size + leftOver.length === 0)
    throw new Violation(`nothing is left, but the offboarding is not clean: ${report.problems.join("; ")}`);

  await judgeSecrets(world, { report, rotate, isLeavers });
}

/** Returns true if the leaver may be able to log in as another entity. */
function judgeOtherLogins(
  state: State,
  { report, client, isLeavers }: { report: Report; client: string; isLeavers: (token: Token) => boolean },
): boolean {
  const hasInvited = state.inviters.some(isLeavers);
  if (hasInvited && report.clean)
    throw new Violation("the offboarding is clean, but the leaver may know the password of a guest");
  // A merge keeps one alias of an auth method, so the other user now logs in as a new entity.
  const isDetached = ({ user }: Token): boolean =>
    user !== undefined && state.entities.get(user) !== state.entities.get(client);
  return hasInvited || (!state.roles.has(client) && state.tokens.filter(isLeavers).some(isDetached));
}

async function send(world: World, client: string, { rotate, gated, fate }: Offboarding): Promise<Report> {
  const { home, cluster } = world;
  const gate = gated && (gated === "deletion" ? home + client : world.secret("*", "rotate"));
  // This caller waits at gates, so the server could hold a step.
  const caller = gate && { token: (await gateOfficer(world, gate)).officer, headers: {} };
  // Each step that moves a secret deletes it at its new path. After a copy and a move, a follower is doubted too.
  const accept = ["secret/", "followers/"].map((mount) => (world.place + mount).slice(home.length)).join();
  const body = { rotate, accept, destroy_secret_ids: fate === "destroy", adopt_secret_ids: fate === "adopt" };
  const request = world.ask("update", `${home}sys/offboard/${client}`, { ...caller, body });
  const { result, data, text } = await cluster.sweepDuring(request);
  if (result === undefined) throw new Violation(`the offboarding fails: ${text}`);
  return data as unknown as Report;
}

/** Returns the secret IDs that the leaver has made, also after a login with one of them. */
function secretIdsOf(state: State, isLeavers: (token: Token) => boolean): readonly SecretId[] {
  const own: SecretId[] = [];
  for (const each of state.secretIds) if (isLeavers(each.owner) || comesFrom(each.owner, own)) own.push(each);
  return own;
}

function comesFrom({ secretId }: Token, secretIds: readonly SecretId[]): boolean {
  return secretId !== undefined && secretIds.includes(secretId);
}

function deleteRole({ state }: World, path: string): void {
  state.roles.delete(path);
  state.entities.delete(path);
  if (path === APP_ROLE) state.secretIds = [];
}

/** Each secret whose value the leaver still knows is due, and is reported as such. */
async function judgeSecrets(
  world: World,
  { report, rotate, isLeavers }: { report: Report; rotate: boolean; isLeavers: (token: Token) => boolean },
): Promise<void> {
  const { state } = world;
  const known = state.known.filter(({ token }) => isLeavers(token));
  for (const key of known.length === 0 ? [] : KEYS) {
    const [path, recipient] = [world.secret(key), state.standing.get(world.secret(key, "rotation"))];
    if ((await judgeExposure(world, path, known)) === undefined) continue;
    const reported = report.secrets.find((each) => world.home + each.path === path)?.state;
    if (reported !== "due") throw new Violation(`a leaver knows ${path}, but the report says ${reported ?? "nothing"}`);
    if (rotate && report.clean && recipient && !refusalOf(state, { way: "webhook", recipient, path }))
      throw new Violation(`the offboarding is clean, but has not rotated ${path}`);
  }
}
