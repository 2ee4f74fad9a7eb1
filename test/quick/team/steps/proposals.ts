/** The steps of Pia, who is a proposer in `secret/shop/`. */

import fc from "fast-check";
import { Violation } from "../../model/violation.ts";
import { pathOf, type Secret, shown } from "../ledger.ts";
import { PROPOSED } from "../server.ts";
import type { Outcome, Team } from "../team.ts";
import { approve } from "./people.ts";
import { defineStep, INDEX, KEY, type StepKind } from "./step.ts";

interface Proposal {
  readonly secret: number;
  readonly key: string;
  readonly way: "put" | "patch" | "change";
  /** Cat does not approve it at once, so other steps come between. */
  readonly waits: boolean;
}

const WAY = fc.constantFrom<Proposal["way"]>("put", "patch", "change");

export const PROPOSAL_STEPS: readonly StepKind[] = [
  defineStep<Proposal>("propose", 6, { secret: INDEX, key: KEY, way: WAY, waits: fc.boolean() }, propose),
  defineStep("look at keys", 1, { secret: INDEX }, async (team, args) => {
    const secret = team.pick(args.secret, hasValues);
    if (secret === undefined) return "skipped";
    const { name, data = {} } = secret;
    team.tell(`pia: kv get -keys ${name}`);
    if ((await team.server.send("pia", "read", pathOf(name))).result) throw new Violation(`pia has read ${name}`);
    const { subkeys = {} } = await outlineOf(team, name);
    const keys = name.startsWith(PROPOSED) ? Object.keys(data) : [];
    if (Object.keys(subkeys).sort().join() !== keys.sort().join())
      throw new Violation(`pia sees ${JSON.stringify(subkeys)} of ${name}`);
    return "done";
  }),
];

async function propose(team: Team, { secret: index, key, way, waits }: Proposal): Promise<Outcome> {
  const { ledger } = team;
  // Most proposals go where they can be held.
  const secret = team.pick(index, (each) => hasValues(each) && (index % 4 === 0 || ledger.isProtected(each.name)));
  if (secret === undefined) return "skipped";
  const { name } = secret;
  const [path, data] = [pathOf(name), { [key]: ledger.newValue() }];
  const { version, created_time } = (await outlineOf(team, name)).metadata ?? {};
  const change = { secrets: [{ path, version, created_time, set: data }], apply_on_approval: true };
  const outcome = await team.attempt({
    who: "pia",
    names: [name],
    text: `${way} ${name} ${shown(data)}`,
    operation: way === "patch" ? way : "update",
    ...(way === "change" ? { path: "sys/change", body: change } : { path, body: { data } }),
    apply(present) {
      const target = ledger.at(present);
      target.write(way === "put" ? data : { ...target.data, ...data });
      ledger.learn("pia", target, data);
    },
  });
  if (outcome === "refused") return outcome;
  if (outcome === "done" || !name.startsWith(PROPOSED) || !ledger.isProtected(name))
    throw new Violation(`a proposal for ${name} is ${outcome}, although it should be refused or held`);
  return waits ? outcome : await approve(team, team.requests.length - 1);
}

function hasValues({ hasVersions, data }: Secret): boolean {
  return hasVersions && data !== undefined;
}

async function outlineOf(
  { server }: Team,
  name: string,
): Promise<{ readonly subkeys?: object; readonly metadata?: { version?: number; created_time?: string } }> {
  return (await server.send("pia", "read", pathOf(name, "subkeys"), { query: new Map([["depth", ["1"]]]) })).data;
}
