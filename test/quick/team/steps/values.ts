/** Steps that read, write and delete one secret. */

import { present } from "@strongroom/runtime";
import fc from "fast-check";
import { Violation } from "../../model/violation.ts";
import { type Data, hasVersions, type Person, pathOf, type Secret, shown, type Version } from "../ledger.ts";
import type { Outcome, Team } from "../team.ts";
import { defineStep, EDITOR, FOLDER, INDEX, KEY, LEAF, PERSON, pick, type StepKind } from "./step.ts";

const KEYS = fc.uniqueArray(KEY, { minLength: 1, maxLength: 2 });
const OF_A_VERSION = { who: PERSON, secret: INDEX, version: INDEX };

export const VALUE_STEPS: readonly StepKind[] = [
  defineStep("read", 8, { who: EDITOR, secret: INDEX }, async (team, args) => {
    const secret = team.pick(args.secret, ({ data }) => data !== undefined);
    return secret ? await read(team, team.present(args.who), secret) : "skipped";
  }),
  defineStep("read an old version", 2, { ...OF_A_VERSION, who: EDITOR }, async (team, args) => {
    const found = versionFor(team, args, "live");
    return found ? await read(team, team.present(args.who), found.secret, found.number) : "skipped";
  }),
  defineStep("create", 4, { who: PERSON, folder: FOLDER, leaf: LEAF, keys: KEYS }, (team, args) =>
    put(team, team.present(args.who), args.folder + args.leaf, newData(team, args.keys)),
  ),
  defineStep("put", 6, { who: PERSON, secret: INDEX, keys: KEYS }, async (team, args) => {
    const secret = team.pick(args.secret);
    return secret ? await put(team, team.present(args.who), secret.name, newData(team, args.keys)) : "skipped";
  }),
  defineStep("patch", 6, { who: PERSON, secret: INDEX, key: KEY }, async (team, args) => {
    const found = team.pick(args.secret, (each) => each.hasVersions && each.data !== undefined);
    if (found === undefined) return "skipped";
    const [who, data] = [team.present(args.who), newData(team, [args.key])];
    return await team.attempt({
      who,
      names: [found.name],
      text: `kv patch ${found.name} ${shown(data)}`,
      operation: "patch",
      path: pathOf(found.name),
      body: { data },
      apply(name) {
        const secret = team.ledger.at(name);
        secret.write({ ...secret.data, ...data });
        team.ledger.learn(who, secret, data);
      },
    });
  }),
  defineStep("roll back", 4, OF_A_VERSION, async (team, args) => {
    const found = versionFor(team, args, "live", (secret, number) => number < secret.current);
    if (found === undefined) return "skipped";
    const { secret, number, version } = found;
    const who = team.present(args.who);
    const outcome = await read(team, who, secret, number);
    return outcome === "done" ? await put(team, who, secret.name, version.data, secret.current) : outcome;
  }),
  defineStep("delete", 2, { who: PERSON, secret: INDEX }, deleteVersion),
  versionStep("undelete", 5, "deleted", "live"),
  versionStep("destroy", 2, "live", "destroyed"),
  defineStep("delete into the trash", 2, { who: PERSON, secret: INDEX }, deleteIntoTrash),
  defineStep("restore from the trash", 6, { who: PERSON, secret: INDEX }, async (team, args) => {
    const { secrets, trash } = team.ledger;
    const { name: path } = pick(trash, args.secret) ?? {};
    if (path === undefined) return await prepared(deleteIntoTrash(team, args));
    return await team.attempt({
      who: team.present(args.who),
      names: [path],
      text: `trash restore ${path}`,
      operation: "update",
      path: `sys/trash/restore/${pathOf(path, "metadata")}`,
      body: {},
      apply(name) {
        const index = trash.findLastIndex((each) => each.name === name);
        if (secrets.has(name) || index < 0) throw new Violation(`a restore of ${name} should have been refused`);
        secrets.set(name, present(trash.splice(index, 1)[0], "the entry was found"));
      },
    });
  }),
];

async function deleteVersion(team: Team, args: { who: Person; secret: number }): Promise<Outcome> {
  const secret = team.pick(args.secret, (each) => each.hasVersions && each.data !== undefined);
  if (secret === undefined) return "skipped";
  return await team.attempt({
    who: team.present(args.who),
    names: [secret.name],
    text: `kv delete ${secret.name}`,
    operation: "delete",
    path: pathOf(secret.name),
    apply: (name) => setState(team, name, team.ledger.at(name).current, "deleted"),
  });
}

function deleteIntoTrash(team: Team, args: { who: Person; secret: number }): Promise<Outcome> {
  const { secrets, trash } = team.ledger;
  const secret = team.pick(args.secret);
  if (secret === undefined) return Promise.resolve("skipped");
  return team.attempt({
    who: team.present(args.who),
    names: [secret.name],
    text: `kv metadata delete ${secret.name}`,
    operation: "delete",
    path: pathOf(secret.name, "metadata"),
    apply(name) {
      const deleted = secrets.get(name);
      if (deleted !== undefined && secrets.delete(name)) trash.push(deleted);
    },
  });
}

/** A step that has nothing to undo deletes something, so that the next one of its kind has. */
async function prepared(deletion: Promise<Outcome>): Promise<Outcome> {
  await deletion;
  return "skipped";
}

async function read(team: Team, who: Person, secret: Secret, number?: number): Promise<Outcome> {
  const data = secret.versions.get(number ?? secret.current)?.data ?? {};
  team.tell(`${who}: kv get ${number === undefined ? "" : `-version=${number} `}${secret.name}  (${shown(data)})`);
  const query = new Map(number === undefined ? [] : [["version", [String(number)]]]);
  const { result, text } = await team.server.send(who, "read", pathOf(secret.name), { query });
  if (result === undefined) return team.conclude("refused", text);
  team.ledger.read(who, secret, data);
  return "done";
}

function put(team: Team, who: Person, name: string, data: Data, cas?: number): Promise<Outcome> {
  return team.attempt({
    who,
    names: [name],
    text: `kv put ${cas === undefined ? "" : `-cas=${cas} `}${name} ${shown(data)}`,
    operation: "update",
    path: pathOf(name),
    body: hasVersions(name) ? { data, options: { cas } } : data,
    apply(present) {
      const secret = team.ledger.at(present);
      secret.write(data);
      team.ledger.learn(who, secret, data);
    },
  });
}

function versionStep(verb: string, weight: number, from: Version["state"], to: Version["state"]): StepKind {
  return defineStep(verb, weight, OF_A_VERSION, async (team, args) => {
    const found = versionFor(team, args, from);
    if (found === undefined) return from === "deleted" ? await prepared(deleteVersion(team, args)) : "skipped";
    const { secret, number } = found;
    return await team.attempt({
      who: team.present(args.who),
      names: [secret.name],
      text: `kv ${verb} -versions=${number} ${secret.name}`,
      operation: "update",
      path: pathOf(secret.name, verb),
      body: { versions: [number] },
      apply: (name) => setState(team, name, number, to),
    });
  });
}

function setState(team: Team, name: string, number: number, state: Version["state"]): void {
  const version = team.ledger.secrets.get(name)?.versions.get(number);
  if (version !== undefined && version.state !== "destroyed") version.state = state;
}

function versionFor(
  team: Team,
  indexes: { readonly secret: number; readonly version: number },
  state: Version["state"],
  fits: (secret: Secret, number: number) => boolean = () => true,
) {
  const versionsOf = (secret: Secret) =>
    [...secret.versions]
      .filter(([number, version]) => secret.hasVersions && version.state === state && fits(secret, number))
      .map(([number, version]) => ({ secret, number, version }));
  const secret = team.pick(indexes.secret, (each) => versionsOf(each).length > 0);
  return secret && pick(versionsOf(secret).toReversed(), indexes.version);
}

function newData({ ledger }: Team, keys: readonly string[]): Data {
  return Object.fromEntries(keys.map((key) => [key, ledger.newValue()]));
}
