/** The step that runs `kv promote` between two folders, as a script does. */

import fc from "fast-check";
import { Violation } from "../../model/violation.ts";
import { type Data, folderOf, type Person, type Secret } from "../ledger.ts";
import type { Change, Outcome, Team } from "../team.ts";
import { defineStep, INDEX, PERSON, pick, type StepKind, VERSIONED_FOLDER } from "./step.ts";

/** What the script says: one key, all missing ones, or nothing. */
type Choice = "key" | "missing" | "nothing";

interface Promotion {
  readonly who: Person;
  readonly source: number;
  readonly key: number;
  readonly to: string;
  readonly choice: Choice;
}

interface Printed {
  readonly state: string;
  readonly request_id?: string;
  readonly keys: readonly { readonly secret: string; readonly key: string; readonly chosen: boolean }[];
}

const CHOICE = fc.constantFrom<Choice>("key", "key", "key", "missing", "missing", "nothing");

export const PROMOTION_STEP: StepKind = defineStep<Promotion>(
  "promote",
  6,
  { who: PERSON, source: INDEX, key: INDEX, to: VERSIONED_FOLDER, choice: CHOICE },
  promote,
);

async function promote(team: Team, { to, choice, ...args }: Promotion): Promise<Outcome> {
  const { server, ledger } = team;
  const who = team.present(args.who);
  const named = team.pick(args.source, ({ name, data }) => data !== undefined && folderOf(name) !== to);
  const key = pick(Object.keys(named?.data ?? {}), args.key);
  if (named === undefined || key === undefined) return "skipped";
  const from = folderOf(named.name);
  const flags = {
    key: [`-key=${named.name.slice(from.length)}#${key}`, ...(ledger.within(to).length === 0 ? ["-create"] : [])],
    missing: ["-missing"],
    nothing: [],
  }[choice];
  team.tell(`${who}: kv promote ${["-yes", ...flags, from, to].join(" ")}`);
  const words = ["kv", "promote", "-yes", "-format=json", "-approval-reason=release", ...flags, from, to];
  const { out, err } = await server.command(who, words);
  if (out === "") return team.conclude("refused", err);
  const { state, request_id: id = "", keys } = JSON.parse(out) as Printed;
  const sources = ledger.within(from).filter(({ data }) => data !== undefined);
  for (const secret of sources.flatMap((each) => [each, ledger.secrets.get(to + each.name.slice(from.length))]))
    if (secret?.data !== undefined) ledger.read(who, secret, secret.data);
  const chosen = keys.filter((each) => each.chosen);
  if (chosen.length === 0) return team.conclude("refused", "nothing to promote");
  for (const each of chosen) {
    const isNamed = choice === "key" && each.key === key && each.secret === to + named.name.slice(from.length);
    const objection = isNamed ? undefined : choice === "missing" ? whyNotMissing(team, each) : "nobody has named it";
    if (objection) throw new Violation(`${each.key} is promoted to ${each.secret}, although ${objection}`);
  }
  const parts = [...Map.groupBy(chosen, ({ secret }) => secret)].map(([name, some]) => {
    const source = ledger.at(from + name.slice(to.length));
    const data = Object.fromEntries(some.map((each) => [each.key, source.data?.[each.key] ?? ""]));
    return { name, source, data };
  });
  const change = changeOf(team, who, parts);
  return state === "held" ? team.hold(change, id) : team.enter(change);
}

function changeOf(
  { ledger }: Team,
  who: Person,
  parts: readonly { readonly name: string; readonly source: Secret; readonly data: Data }[],
): Change {
  return {
    who,
    names: parts.map(({ name }) => name),
    apply(...names) {
      for (const [index, { source, data }] of parts.entries()) {
        const target = ledger.at(names[index] ?? "");
        const values = Object.values(data);
        target.write({ ...target.data, ...data });
        ledger.learn(who, target, data);
        for (const person of source.knowers)
          if (values.some((value) => ledger.known[person].has(value))) target.knowers.add(person);
        for (const value of values) if (source.marked.has(value)) target.marked.add(value);
      }
    },
  };
}

/** The folder is one environment, whose programs get the keys of all its secrets. */
function whyNotMissing({ ledger }: Team, { secret: name, key }: Printed["keys"][number]): string | undefined {
  const environment = ledger.within(folderOf(name));
  const holder = environment.find(({ data }) => data?.[key] !== undefined);
  if (holder !== undefined) return `${holder.name} has it`;
  if (environment.some((each) => each.name === name && each.data === undefined)) return "that secret is only deleted";
  const exists = [...environment, ...ledger.trash].some((each) => each.name.startsWith(folderOf(name)));
  return exists ? undefined : "nobody has asked for a new folder";
}
