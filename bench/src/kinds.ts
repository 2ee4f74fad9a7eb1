/**
 * `npm run bench -- kinds`: each kind of request in `kinds/catalogue.ts` goes to Strongroom, OpenBao and Vault, and to a second
 * cluster of Strongroom with read leases or of another commit. They take turns in short rounds, so that a slow minute of the machine affects all of them.
 */
import { existsSync, readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { present } from "@strongroom/runtime";
import { isInLoopback } from "@strongroom/test/loopback-network";
import { builtBaseline, releaseOf } from "./built-package.ts";
import { closedLoop, forSeconds } from "./closed-loop.ts";
import type { Connection } from "./connection.ts";
import { comparison, contest, type Entrant, HEADER, multiples, type Row } from "./contest.ts";
import { KINDS, type Kind } from "./kinds/catalogue.ts";
import { Fixtures } from "./kinds/fixtures.ts";
import { Postgres } from "./kinds/postgres.ts";
import { BUSY_CLIENTS, CLIENTS, type KindsResult, kindsSummary } from "./kinds/tables.ts";
import { type Machine, machine, saveResult } from "./machine.ts";
import { benchOptions, UsageError } from "./options.ts";
import { reportKeyExchanges, rerunWithPeers, withProducts } from "./products.ts";

const OPTIONS = {
  only: ["", "parts of names, such as 'login|PKI'; these kinds replace their stored figures, and the others stay"],
  seconds: [1, `of load in each round; three times as many with ${BUSY_CLIENTS} clients`],
  rounds: [5, "for each row, which shows the median"],
  "warm-up": [60, "seconds of load on Strongroom before the first kind"],
  "kind-warm-up": [6, "seconds before each further kind"],
  baseline: ["", "a commit or a built clone for the second cluster, which otherwise has read leases"],
  json: ["bench/results/kinds.json", "where the figures are written, after each kind"],
} as const;

interface Pace {
  readonly seconds: number;
  readonly rounds: number;
  readonly warmUpSeconds: number;
}

export async function kindsBench(args: readonly string[]): Promise<void> {
  const { only, json, seconds, rounds, baseline, ...warmUp } = benchOptions(args, OPTIONS);
  if (seconds === 0 || rounds === 0) throw new UsageError("--seconds and --rounds must be above 0");
  const kinds = selectedKinds(only);
  const results = only === "" ? {} : storedKinds(json);
  const launcher = baseline === "" ? undefined : builtBaseline(baseline);
  if (!isInLoopback()) return rerunWithPeers();
  await using postgres = new Postgres();
  await withProducts(
    async (subjects) => {
      const result: KindsResult = {
        keyExchanges: await reportKeyExchanges(subjects),
        baseline: launcher === undefined ? "" : releaseOf(launcher),
        kinds: results,
      };
      const products = subjects.map((subject) => new Fixtures(subject, postgres));
      for (const [i, kind] of kinds.entries()) {
        process.stdout.write(`\nKind ${i + 1} of ${kinds.length}, after ${process.uptime().toFixed(0)} s\n${HEADER}\n`);
        const pace = { seconds, rounds, warmUpSeconds: warmUp[i === 0 ? "warm-up" : "kind-warm-up"] };
        try {
          results[kind.name] = { ...pace, rows: await measureKind(kind, products, pace) };
        } catch (error) {
          process.stdout.write(`FAILED: ${kind.name}: ${String(error)}\n`);
          delete results[kind.name];
          process.exitCode = 1;
        }
        for (const fixtures of products) fixtures.disconnect();
        saveResult(json, result);
      }
      const table = comparison(Object.values(results).flatMap(({ rows }) => rows));
      process.stdout.write(`\n${table}\n${kindsSummary(result)}\n\nWritten to ${json}\n`);
    },
    { baseline: launcher, withLeases: launcher === undefined },
  );
}

function selectedKinds(only: string): readonly Kind[] {
  const parts = only.split("|");
  const names = KINDS.map(({ name }) => name).join("\n");
  const unknown = parts.find((part) => !names.includes(part));
  if (unknown !== undefined) throw new UsageError(`No kind has "${unknown}" in its name. The kinds are:\n${names}`);
  return KINDS.filter(({ name }) => parts.some((part) => name.includes(part)));
}

function storedKinds(file: string): KindsResult["kinds"] {
  if (!existsSync(file)) return {};
  const stored = JSON.parse(readFileSync(file, "utf8")) as KindsResult & { readonly machine: Machine };
  if (isDeepStrictEqual(stored.machine, machine)) return stored.kinds;
  throw new UsageError(`${file} is of another release or machine. Run all kinds, or name another file with --json.`);
}

async function measureKind(kind: Kind, products: readonly Fixtures[], pace: Pace): Promise<readonly Row[]> {
  const preparing = products.map((fixtures) => entrantOf(kind, fixtures));
  await Promise.allSettled(preparing);
  const entrants = await Promise.all(preparing);
  const rows = [...(await contest(entrants, { ...pace, clients: CLIENTS }))];
  if (kind.hasBusyRow) {
    const busy = { ...pace, clients: [BUSY_CLIENTS], seconds: 3 * pace.seconds, warmUpSeconds: 0 };
    rows.push(...(await contest(entrants, busy)));
  }
  // A peer may refuse racing clients. If it fails a lone one too, a comparison without it could flatter Strongroom.
  const down = rows.find(({ clients, perSecond }) => clients === 1 && perSecond === 0);
  if (down !== undefined) throw new Error(`${down.subject} does not serve it`);
  if (multiples(rows).every(({ throughput }) => throughput.median > 0 && Number.isFinite(throughput.max))) return rows;
  throw new Error("too few requests have succeeded for a comparison");
}

async function entrantOf(kind: Kind, fixtures: Fixtures): Promise<Entrant> {
  const leaderOnly = kind.failsOnStandby === true && fixtures.subject.name === "openbao";
  const connections = await fixtures.connections(BUSY_CLIENTS, leaderOnly);
  const token = await fixtures.applicationToken();
  const requests = await kind.prepare(fixtures);
  let sent = 0;
  const { grpc } = kind;
  const grpcClients = grpc === undefined ? [] : await fixtures.grpcClients(token);
  if (grpc !== undefined && grpcClients.length > 0) {
    const connect = async (clients: number) => {
      const used = Array.from({ length: clients }, (_, i) =>
        present(grpcClients[i % grpcClients.length], "a node has a client"),
      );
      return (seconds: number) =>
        closedLoop(used, { work: (client) => grpc(client, sent++), goesOn: forSeconds(seconds) });
    };
    return { subject: fixtures.subject, work: kind.name, recipe: { connect } };
  }
  const work = (connection: Connection) => connection.send({ ...(!kind.isLogin && { token }), ...requests(sent++) });
  const connect = async (clients: number) => {
    const used = connections.slice(0, clients);
    // The handshake belongs to the round if each request needs one.
    if (requests(0).header !== "Connection: close") await Promise.all(used.map((connection) => connection.open()));
    return (seconds: number) => closedLoop(used, { work, goesOn: forSeconds(seconds) });
  };
  return { subject: fixtures.subject, work: kind.name, recipe: { connect } };
}
