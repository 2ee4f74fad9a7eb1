/**
 * The administrator's writes, which all other steps make here. Each takes one of the routes of its object by chance. For
 * a time the administrator is an officer who has a gate on one of these routes: the write must then wait, and run once it
 * is approved.
 */

import { present } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import { authOf, wrapOf } from "@strongroom/system/testing";
import fc from "fast-check";
import { type Capability, policyText } from "../rules/policy.ts";
import type { Answer } from "../server/answer.ts";
import { IN_EMERGENCY } from "../server/sharing-api.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { type Action, type Names, pathOf, type Spelling, spellingsOf, WRITES, type Write } from "../writes.ts";
import { defineStep, type StepKind } from "./step.ts";

const GATED: readonly Capability[] = ["create", "read", "update", "patch", "delete"];
const ALL: readonly Capability[] = [...GATED, "list", "sudo"];
const WARDENS = "wardens";

export interface Change {
  /** The default is an update. */
  readonly action?: Action;
  readonly names: Names;
  readonly body?: Answer["data"];
  /** The route to take, if the others lack a field or do less. */
  readonly through?: string | undefined;
}

class Administration {
  random = new SeededRandom(1);
  isGated = false;
  /** The tokens of the officer and of the warden, who approves. No step ends them. */
  staff: { readonly officer: string; readonly warden: string } | undefined;
}

export const ADMINISTRATION_STEPS: readonly StepKind[] = [
  defineStep("change administrator", {
    weight: 4,
    args: { isGated: fc.boolean(), seed: fc.nat(999) },
    run: (world, { isGated, seed }) =>
      Object.assign(world.part(Administration), { isGated, random: new SeededRandom(seed) }),
  }),
];

/** Makes a write that must succeed, and returns its data. Throws `Violation`. */
export async function administer(world: World, write: Write, change: Change): Promise<Answer["data"]> {
  const { result, data, text } = await attempt(world, write, change);
  if (result === undefined) throw new Violation(`the administrator cannot write "${write}": ${text}`);
  return data;
}

/** Works like `administer` for a write that the server may refuse. */
export async function attempt(world: World, write: Write, change: Change): Promise<Answer> {
  const { random, isGated } = world.part(Administration);
  const namespace = write === "secret" || write === "renewal of a lease" ? world.place : world.home;
  const { path, operation, fields } = spell(world, write, change);
  const given = operation === "delete" ? { query: queryOf(fields) } : { body: { ...fields, ...change.body } };
  // The warden approves for no folder.
  const mayBeProtected = path.startsWith("secret/") && world.state.shares.some(({ role }) => role === "approver");
  if (!isGated || mayBeProtected) return world.ask(operation, namespace + path, { ...given, headers: IN_EMERGENCY });

  const gated = pick(random, spellingsOf(write, change.action ?? "update", change.names)).path;
  const { officer, warden } = await gateOfficer(world, namespace + gated);
  const about = `${operation} ${path} with a gate on ${gated}`;
  const look = async () => (await world.cluster.send("read", namespace + pathOf(WRITES[write], change.names))).text;
  const before = await look();
  const asked = await world.ask(operation, namespace + path, { ...given, token: officer, headers: {} });
  if (asked.result === undefined) return asked;
  if (asked.result.kind !== "data" || asked.result.wrap === undefined) throw new Violation(`${about} is not held`);
  if (asked.result.status < 400) throw new Violation(`${about} is held, but looks like a success`);
  const held = { accessor: wrapOf(asked.result).accessor };
  const send = (step: string, token: string) => world.ask("update", `${world.home}sys/${step}`, { token, body: held });
  if ((await send("approvals/run", officer)).result !== undefined || (await look()) !== before)
    throw new Violation(`${about} has run without an approval`);
  const approval = await send("control-group/authorize", warden);
  const approved = await look();
  const answer = await send("approvals/run", officer);
  if (write === "secret" && (approval.data["state"] === "approved" || (await look()) !== approved))
    throw new Violation(`${about} is not applied by its approval alone`);
  if (answer.code === "permission_denied") throw new Violation(`${about} is approved, but cannot run: ${answer.text}`);
  if (answer.result === undefined) await send("approvals/withdraw", officer);
  else world.tally.reached("a gated write runs after its approval");
  return answer;
}

/** Chooses one of the routes that make the whole change. */
export function spell(world: World, write: Write, { action = "update", names, through }: Change): Spelling {
  const fitting = spellingsOf(write, action, names).filter(
    ({ route, isPart }) => !isPart && route === (through ?? route),
  );
  return pick(world.part(Administration).random, fitting);
}

/** Lets the officer do everything, and gates one pattern, which begins at the root namespace. */
export async function gateOfficer(world: World, pattern: string): Promise<NonNullable<Administration["staff"]>> {
  const [{ home }, administration] = [world, world.part(Administration)];
  const gated = {
    pattern: pattern.slice(home.length),
    capabilities: ALL,
    gate: { approvers: WARDENS, capabilities: GATED },
  };
  const policy = policyText([{ pattern: "*", capabilities: ALL }, gated]);
  await world.operate("update", `${home}sys/policies/acl/officer`, { policy });
  administration.staff ??= await hireStaff(world);
  return administration.staff;
}

async function hireStaff(world: World): Promise<NonNullable<Administration["staff"]>> {
  const { home } = world;
  const logIn = async (name: string) => {
    await world.operate("update", `${home}auth/staff/users/${name}`, { password: "pw", token_policies: [name] });
    const login = await world.ask("update", `${home}auth/staff/login/${name}`, {
      token: null,
      body: { password: "pw" },
    });
    return authOf(present(login.result, "the user exists"));
  };
  const policy = policyText([{ pattern: "sys/control-group/authorize", capabilities: ["update"] }]);
  await world.operate("update", `${home}sys/policies/acl/warden`, { policy });
  await world.operate("update", `${home}sys/auth/staff`, { type: "userpass" });
  const [officer, warden] = [await logIn("officer"), await logIn("warden")];
  await world.operate("update", `${home}identity/group/name/${WARDENS}`, { member_entity_ids: [warden.entityId] });
  return { officer: officer.token, warden: warden.token };
}

function queryOf(fields: Names): ReadonlyMap<string, string[]> {
  return new Map(Object.entries(fields).map(([name, value = ""]) => [name, [value]]));
}

function pick(random: SeededRandom, spellings: readonly Spelling[]): Spelling {
  return present(spellings[random.below(spellings.length)], "the catalogue has the route");
}
