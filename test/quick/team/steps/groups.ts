/** Steps that change the members of the group `crew`, which is an editor of one folder. */

import { Violation } from "../../model/violation.ts";
import type { Person } from "../ledger.ts";
import type { Outcome, Team } from "../team.ts";
import { defineStep, EDITOR, type StepKind } from "./step.ts";

export const GROUP_STEPS: readonly StepKind[] = [
  defineStep("group add", 2, { who: EDITOR }, async (team, { who }) => {
    const outcome = await team.attempt({
      who: "admin",
      names: [],
      text: `group add crew ${who}`,
      operation: "update",
      path: "identity/group-members/crew",
      body: { add: [who] },
      apply: () => team.ledger.crew.members.add(who),
    });
    await requireMembers(team);
    return outcome;
  }),
  defineStep("group remove", 1, { who: EDITOR }, (team, { who }) => removeMember(team, who)),
];

/** The removal marks what `kv unshare` would, and ends the access unless the person has an own share. */
async function removeMember(team: Team, who: Person): Promise<Outcome> {
  const { server, ledger } = team;
  const { members, folder } = ledger.crew;
  if (!members.has(who)) return "skipped";
  team.tell(`admin: group remove -mark-due crew ${who}`);
  const { code, out, err } = await server.command("admin", ["group", "remove", "-mark-due", "crew", who]);
  const keepsAccess = ledger.shares.has(`${who} ${folder}`);
  if (!out.includes(`In ${folder}:`) || code !== (keepsAccess ? 3 : 0))
    throw new Violation(`${who} has ${keepsAccess ? "an" : "no"} own share of ${folder}, but: ${err}${out}`);
  members.delete(who);
  ledger.markKnown(who, folder);
  await requireMembers(team);
  return "done";
}

async function requireMembers({ server, ledger }: Team): Promise<void> {
  const { members = [] } = await server.read<{ members: { id: string }[] }>("identity/group-members/crew");
  const expected = new Set(ledger.crew.members.values().map((who) => server.idOf(who)));
  if (expected.symmetricDifference(new Set(members.map(({ id }) => id))).size > 0)
    throw new Violation(`the group should have exactly ${[...ledger.crew.members].join(" and ") || "no member"}`);
}
