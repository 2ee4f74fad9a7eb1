/** Steps that offboard a person or a role. */

import fc from "fast-check";
import { judgeEnded } from "../oracles/ended.ts";
import { judgeExposure } from "../oracles/traced.ts";
import { endOfLife, refusalOf } from "../rules/access.ts";
import { lineOf, sponsorsOf } from "../rules/origin.ts";
import type { SecretId, State, Token } from "../rules/state.ts";
import { lockOut, purge } from "../rules/trash.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { gateOfficer } from "./administration.ts";
import { Deliveries } from "./deliveries.ts";
import { APP_ROLE } from "./secret-ids.ts";
import { defineStep, KEYS, PERSON, placeIsOpen, type StepKind, USER, USERS } from "./step.ts";
import { endAccess, tokenIn } from "./tokens.ts";

interface Offboarding {
  /** The alias of a person, or the path of a role. */
  readonly client: string;
  readonly rotate: boolean;
  /** The step for which the caller would need an approval. */
  readonly gated: "deletion" | "rotation" | undefined;
  /** What becomes of the secret IDs that a person has made. */
  readonly fate: "keep" | "destroy" | "adopt";
  /** What lies in the trash during the offboarding, below the namespace of the secrets. It is restored afterwards. */
  readonly trashed?: string | undefined;
}

interface Report {
  readonly clean: boolean;
  readonly problems: readonly string[];
  readonly secrets: readonly { readonly path: string; readonly state: string; readonly detail: string }[];
  readonly review: readonly { readonly kind: string; readonly name: string }[];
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

/** The secrets that the leaver knows must be due when they return. */
export const OFFBOARD_WITH_TRASH: StepKind = defineStep("offboard while secrets lie in the trash", {
  weight: 4,
  args: { client: USER, trashed: fc.constantFrom("sys/mounts/secret", ...KEYS.map((key) => `secret/metadata/${key}`)) },
  applies: (world, { client }) => placeIsOpen(world) && world.state.entities.has(client),
  run: (world, args) => offboard(world, { ...args, rotate: false, gated: undefined, fate: "keep" }),
});

async function offboard(world: World, offboarding: Offboarding): Promise<void> {
  const { state, tally } = world;
  const { client, rotate, gated, trashed } = offboarding;
  const [isRole, entity] = [state.roles.has(client), state.entities.get(client)];
  const isLeavers = (token: Token): boolean =>
    lineOf(token).some((each) => (isRole ? each.role === client : each.entity === entity));
  const fate = isRole ? "keep" : offboarding.fate;
  const report = await send(world, isRole ? client : (entity?.id ?? ""), { ...offboarding, fate });
  if (state.inviters.some(isLeavers) && !report.review.some(({ name }) => name.includes("auth/userpass/users/")))
    throw new Violation("the leaver may know the password of a guest, but the report lists no user");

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
  if (entity !== undefined && !isRole) lockOut(state, entity);
  endInTrash(world, fate, (token) => isLeavers(token) || isSponsored(token));
  purge(state, client);
  if (fate === "destroy") state.secretIds = state.secretIds.filter((each) => !made.includes(each));
  if (fate === "adopt") for (const each of made) each.owner = tokenIn(world, "operator");
  if (fate === "adopt") for (const each of sponsored) adopt(each, tokenIn(world, "operator"));
  const secretIds = fate === "adopt" ? [] : made;
  const keepsRole = isRole && gated === "deletion";
  if (isRole && !keepsRole) deleteRole(world, client);

  if (report.clean) {
    const owns = (token: Token): boolean => ends(token) || (fate !== "adopt" && isSponsored(token));
    const users = isRole ? [] : USERS.filter((user) => state.entities.get(user) === entity);
    await judgeEnded(world, { owns, secretIds, users, role: isRole ? client : undefined });
    tally.reached("an offboarding ends the access");
  } else if (keepsRole) tally.reached("a gate keeps the access from ending");
  else if (secretIds.some((each) => state.secretIds.includes(each)))
    tally.reached("a secret ID keeps the access from ending");
  // A namespace below can be sealed, and a login can have left a wrapping token.
  else if (state.sealed.size + leftOver.length + countUnadopted(state, isLeavers) === 0)
    throw new Violation(`nothing is left, but the offboarding has not ended: ${report.problems.join("; ")}`);

  await judgeSecrets(world, { report, rotate, trashed, isLeavers });
}

async function send(world: World, client: string, { rotate, gated, fate, trashed }: Offboarding): Promise<Report> {
  const { home, cluster } = world;
  const gate = gated && (gated === "deletion" ? home + client : world.secret("*", "rotate"));
  // This caller waits at gates, so the server could hold a step.
  const caller = gate && { token: (await gateOfficer(world, gate)).officer, headers: {} };
  const body = { rotate, destroy_secret_ids: fate === "destroy", adopt_secret_ids: fate === "adopt" };
  if (trashed) await world.operate("delete", world.place + trashed);
  const request = world.ask("update", `${home}sys/offboard/${client}`, { ...caller, body });
  const { result, data, text } = await cluster.sweepDuring(request);
  if (result === undefined) throw new Violation(`the offboarding fails: ${text}`);
  if (trashed) await world.operate("update", `${world.place}sys/trash/restore/${trashed}`);
  return data as unknown as Report;
}

function adopt(token: Token, adopter: Token): void {
  token.firstSponsors ??= sponsorsOf(token);
  token.sponsor = adopter;
}

/** The adoption of a login leaves out the standing access that it has set up, which needs an adoption of its own. */
function countUnadopted({ standing, notices }: State, isLeavers: (token: Token) => boolean): number {
  return [...standing.values(), notices].filter((each) => each?.owner.firstSponsors?.some(isLeavers)).length;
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

/** The leaver's secret IDs in the trash are destroyed, unless they are adopted. */
function endInTrash(world: World, fate: Offboarding["fate"], isLeavers: (token: Token) => boolean): void {
  for (const role of world.state.trash.filter((each) => each.kind === "role")) {
    const own = role.secretIds.filter(({ owner }) => isLeavers(owner));
    if (fate === "adopt") for (const each of own) each.owner = tokenIn(world, "operator");
    else role.secretIds = role.secretIds.filter((each) => !own.includes(each));
  }
}

function deleteRole({ state }: World, path: string): void {
  state.roles.delete(path);
  state.entities.delete(path);
  if (path === APP_ROLE) state.secretIds = [];
}

/** Each secret whose value the leaver still knows is due, and is reported as such unless it lay in the trash. */
async function judgeSecrets(
  world: World,
  {
    report,
    rotate,
    trashed,
    isLeavers,
  }: Pick<Offboarding, "rotate" | "trashed"> & { report: Report; isLeavers: (token: Token) => boolean },
): Promise<void> {
  const { state } = world;
  const known = state.known.filter(({ token }) => isLeavers(token));
  for (const key of known.length === 0 ? [] : KEYS) {
    const [path, recipient] = [world.secret(key), state.standing.get(world.secret(key, "rotation"))];
    if ((await judgeExposure(world, path, known)) === undefined) continue;
    if (trashed) {
      world.tally.reached("a secret is due after its restore");
      continue;
    }
    const { state: reported, detail } = report.secrets.find((each) => world.home + each.path === path) ?? {};
    if (reported !== "due") throw new Violation(`a leaver knows ${path}, but the report says ${reported ?? "nothing"}`);
    if (rotate && report.clean && detail === "" && recipient && !refusalOf(state, { way: "webhook", recipient, path }))
      throw new Violation(`the offboarding has not rotated ${path}, and gives no reason`);
  }
}
