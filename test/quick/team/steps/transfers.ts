/** Steps that copy and move secrets, and those that tie a secret to a source, a schedule or a program. */

import fc from "fast-check";
import { Violation } from "../../model/violation.ts";
import { pathOf } from "../ledger.ts";
import type { Outcome, Team } from "../team.ts";
import { defineStep, INDEX, KEY, LEAF, PERSON, pick, type StepKind, VERSIONED_FOLDER } from "./step.ts";

const PERIOD_S = 3600;
/** A program repeats its report after some minutes. */
const RUNS_FOR_MS = 120_000;

export const TRANSFER_STEPS: readonly StepKind[] = [
  transferStep("move", 6),
  transferStep("copy", 4),
  defineStep("move a folder", 4, { from: VERSIONED_FOLDER, to: VERSIONED_FOLDER, forces: fc.boolean() }, moveFolder),
  defineStep("refer", 5, { follower: INDEX, key: KEY, source: INDEX, sourceKey: INDEX }, async (team, args) => {
    const { key } = args;
    const follower = team.pick(args.follower, (each) => each.hasVersions && each.data !== undefined);
    const source = team.pick(args.source, (each) => each.hasVersions && each.data !== undefined && each !== follower);
    const sourceKey = pick(Object.keys(source?.data ?? {}), args.sourceKey);
    if (follower === undefined || source === undefined || sourceKey === undefined) return "skipped";
    const followed = `${source.name}#${sourceKey}`;
    return await team.attempt({
      who: "admin",
      names: [],
      text: `kv reference set ${follower.name} ${key}=${followed}`,
      operation: "update",
      path: pathOf(follower.name, "references"),
      body: { keys: { [key]: followed } },
      apply: () => follower.follows.set(key, { secret: source, key: sourceKey }),
    });
  }),
  defineStep("end a reference", 2, { follower: INDEX, key: INDEX }, async (team, args) => {
    const follower = team.pick(args.follower, ({ follows }) => follows.size > 0);
    const key = pick([...(follower?.follows.keys() ?? [])], args.key);
    if (follower === undefined || key === undefined) return "skipped";
    return await team.attempt({
      who: "admin",
      names: [],
      text: `kv reference delete ${follower.name} ${key}`,
      operation: "update",
      path: pathOf(follower.name, "references"),
      body: { keys: { [key]: null } },
      apply: () => follower.follows.delete(key),
    });
  }),
  defineStep("set a rotation", 3, { who: PERSON, secret: INDEX, key: KEY }, async (team, { who, key, ...args }) => {
    const secret = team.pick(args.secret, (each) => each.hasVersions && each.data !== undefined);
    if (secret === undefined) return "skipped";
    return await team.attempt({
      who: team.present(who),
      names: [secret.name],
      text: `kv rotation set -period=1h -key=${key} ${secret.name}`,
      operation: "update",
      path: pathOf(secret.name, "rotation"),
      body: { period: PERIOD_S, key },
      apply(name) {
        team.ledger.at(name).rotatedKey = key;
      },
    });
  }),
  defineStep("rotate", 2, { who: PERSON, secret: INDEX }, async (team, args) => {
    const secret = team.pick(args.secret, (each) => each.rotatedKey !== undefined && each.data !== undefined);
    const who = team.present(args.who);
    // The ledger cannot enter a value that only the server knows, so it could not tell whether a gate has held it.
    if (secret === undefined || (who !== "admin" && team.ledger.isProtected(secret.name, who))) return "skipped";
    const call = { operation: "update", path: pathOf(secret.name, "rotate"), body: {} } as const;
    return await team.attempt({ who, names: [], text: `kv rotate ${secret.name}`, ...call, apply() {} });
  }),
  defineStep("wait for the schedules", 2, {}, waitForSchedules),
  defineStep("run a program", 1, { secret: INDEX }, async (team, args) => {
    const { server } = team;
    const secret = team.pick(args.secret, (each) => each.hasVersions && each.data !== undefined);
    if (secret === undefined) return "skipped";
    const path = pathOf(secret.name);
    const { metadata } = await server.read<{ metadata: { version: number; created_time: string } }>(path);
    const body = {
      host: "web-1",
      instance: "shop",
      secrets: [{ path, version: metadata?.version, time: metadata?.created_time }],
    };
    return await team.attempt({
      who: "admin",
      names: [],
      text: `run ${secret.name} -- server`,
      operation: "update",
      path: "sys/consumer-reports",
      body,
      apply() {
        secret.usedUntilMs = server.nowMs + RUNS_FOR_MS;
      },
    });
  }),
];

/** Throws `Violation` unless each rotation gives its key a new value within its period. */
export async function waitForSchedules(team: Team): Promise<Outcome> {
  const { server, ledger } = team;
  const scheduled = [...ledger.secrets.values()].filter((each) => each.rotatedKey && each.data !== undefined);
  if (scheduled.length === 0) return "skipped";
  team.tell("an hour passes");
  server.advance((PERIOD_S + 1) * 1000);
  await server.runJobs();
  for (const { name, data, rotatedKey: key = "" } of scheduled)
    if ((await server.dataOf(name)).data?.[key] === data?.[key])
      throw new Violation(`the schedule of ${name} has not rotated ${key}`);
  return "done";
}

function transferStep(verb: "copy" | "move", weight: number): StepKind {
  const args = { who: PERSON, secret: INDEX, folder: VERSIONED_FOLDER, leaf: LEAF };
  return defineStep(verb, weight, args, async (team, { who, secret: index, folder, leaf }) => {
    const { ledger } = team;
    const secret = team.pick(index, ({ hasVersions }) => hasVersions);
    const destination = [leaf, "env", "db", "old"].map((each) => folder + each).find((it) => !ledger.secrets.has(it));
    if (secret === undefined || destination === undefined) return "skipped";
    return await team.attempt({
      who: team.present(who),
      names: [secret.name, destination],
      text: `kv ${verb} ${secret.name} ${destination}`,
      operation: "update",
      path: pathOf(secret.name, verb),
      body: { destination },
      apply(from, to) {
        if (ledger.secrets.has(to)) throw new Violation(`a ${verb} has replaced ${to}`);
        if (verb === "move") team.move(from, to);
        else ledger.copy(from, to);
      },
    });
  });
}

/** The command also moves the shares, or refuses. */
async function moveFolder(team: Team, args: { from: string; to: string; forces: boolean }): Promise<Outcome> {
  const { server, ledger } = team;
  const { from } = args;
  const to = [args.to, "secret/shop/live/"].find((folder) => ledger.within(folder).length === 0);
  if (to === undefined || ledger.within(from).length === 0) return "skipped";
  const used = ledger.within(from).find(({ usedUntilMs }) => usedUntilMs > server.nowMs);
  const isHeld = [from, to].some((folder) => ledger.isProtected(folder, "admin"));
  const reason = `emergency ${team.story.length}`;
  const flags = used && args.forces ? ["-force"] : [];
  if (isHeld && (await server.command("admin", ["kv", "move", ...flags, from, to])).code === 0)
    throw new Violation("admin has changed a protected folder without an approval");
  const words = ["kv", "move", ...flags, ...(isHeld ? [`-emergency=${reason}`] : []), from, to];
  team.tell(`admin: ${words.join(" ")}`);
  const { code, err } = await server.command("admin", words);
  if (code !== 0) return team.conclude("refused", err);
  if (isHeld) await team.requireTold(reason);
  if (used && !args.forces) throw new Violation(`a running program has lost ${used.name} without -force`);
  for (const secret of ledger.within(from)) secret.usedUntilMs = 0;
  team.move(from, to);
  return "done";
}
