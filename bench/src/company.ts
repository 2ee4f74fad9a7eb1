/**
 * `npm run bench -- company`: what the commonest commands and the console's pages cost in companies of several sizes. Each
 * company has a node of its own. All nodes run at once and take turns, so that their figures compare.
 */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import { present } from "@strongroom/runtime";
import { fillAuditTrail } from "./audit-records.ts";
import { builtBaseline, builtPackage } from "./built-package.ts";
import { type Actor, commandsOf, OFFBOARD_PLAN, type TimedCommand } from "./company/commands.ts";
import { awaitIndexes, removeIndexes } from "./company/indexes.ts";
import { openPages } from "./company/pages.ts";
import { type CompanyFigures, type Cost, costsTable } from "./company/table.ts";
import { CompanyBuilder, PEOPLE_OF_A_TEAM } from "./company/teams.ts";
import { HttpsPool } from "./https-pool.ts";
import { machine } from "./machine.ts";
import { benchOptions, UsageError } from "./options.ts";
import { childrenCpuUs, processCpuUs } from "./process-cpu.ts";
import { processMemory } from "./process-memory.ts";

const MONTH_MS = 30 * 86_400_000;
/** The writes of groups commit one after the other, so on a busy machine the last of many waits for seconds. */
const BUILD_TIMEOUT_MS = 120_000;
const PORTS_OF_A_NODE = 20;
/** A command that lists what is left to do ends with one of these. */
const EXIT_CODES_OF_A_REPORT = [2, 3];

interface Company extends Pick<CompanyFigures, "people" | "buildSeconds" | "indexSeconds"> {
  readonly auditDirectory: string;
  readonly cluster: LocalCluster;
  readonly address: string;
  readonly pid: number;
  readonly tokens: Readonly<Record<Actor, string>>;
  /** The costs of each round, by the name of the command or page. */
  readonly costs: Map<string, Cost[]>;
}

export async function companyBench(args: readonly string[]): Promise<void> {
  const { rounds, json, secrets, requests, ...values } = benchOptions(args, {
    people: ["300,3000,30000", "of each company"],
    secrets: [100, "of each team, from 50 to 100"],
    requests: [30, "of each person in the month of audit records"],
    rounds: [5, "of all commands and pages"],
    parts: ["commands,pages", "what is timed"],
    release: ["", "a commit or a built clone; default: this clone's bundle"],
    "base-port": [18_400, "first of the nodes' ports"],
    json: ["bench/results/company.json", "where the figures are written"],
  });
  const sizes = values.people.split(",").map(Number);
  if (sizes.some((people) => !(people > PEOPLE_OF_A_TEAM) || people % PEOPLE_OF_A_TEAM !== 0))
    throw new UsageError("--people takes multiples of ten from 20 on, such as 300,3000");
  const launcher = values.release === "" ? builtPackage() : builtBaseline(values.release);
  const clusters: LocalCluster[] = [];
  try {
    const companies: Company[] = [];
    for (const people of sizes) {
      const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
      const basePort = values["base-port"] + clusters.length * PORTS_OF_A_NODE;
      const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 1, basePort, launcher, ui: true });
      clusters.push(cluster);
      process.stdout.write(`Building a company of ${people} people\n`);
      companies.push(await build(cluster, { people, secrets, requests }));
    }
    for (let round = 0; round < rounds; round++) {
      process.stdout.write(`Round ${round + 1} of ${rounds}\n`);
      for (const company of companies) {
        if (values.parts.includes("commands")) await timeCommands(company, launcher, commandsOf(round));
        if (values.parts.includes("pages")) await timePages(company);
      }
    }
    for (const company of values.parts.includes("commands") ? companies : []) {
      removeIndexes(company.auditDirectory);
      await timeCommands(company, launcher, [{ ...OFFBOARD_PLAN, name: "offboard without indexes" }]);
    }
    report(companies, json);
  } finally {
    for (const cluster of clusters) await cluster.close();
  }
}

async function build(
  cluster: LocalCluster,
  { people, secrets, requests }: { readonly people: number; readonly secrets: number; readonly requests: number },
): Promise<Company> {
  const node = present(cluster.nodes[0], "the cluster has a node");
  const startMs = performance.now();
  await fillAuditTrail(node, people * requests, MONTH_MS);
  await cluster.up();
  const ca = readFileSync(cluster.caCertificateFile, "utf8");
  const pool = new HttpsPool({ ca, token: cluster.rootToken, timeoutMs: BUILD_TIMEOUT_MS });
  const builder = new CompanyBuilder(pool, node.apiAddress);
  const tokens = await builder.build({ people, secretsOfATeam: secrets }).finally(() => pool.close());
  const [builtMs, auditDirectory] = [performance.now(), join(node.dataDir, "audit")];
  await awaitIndexes(auditDirectory);
  const buildSeconds = Math.round((builtMs - startMs) / 1000);
  const indexSeconds = Math.round((performance.now() - builtMs) / 1000);
  process.stdout.write(`It took ${buildSeconds} s. The node had indexed its audit records ${indexSeconds} s later.\n`);
  const place = { cluster, address: node.apiAddress, pid: Number(node.pid), auditDirectory };
  return { people, buildSeconds, indexSeconds, ...place, tokens, costs: new Map() };
}

async function timeCommands(company: Company, launcher: string, commands: readonly TimedCommand[]): Promise<void> {
  const { address, cluster, tokens } = company;
  for (const { name, actor, args } of commands) {
    const env = {
      ...process.env,
      VAULT_ADDR: address,
      VAULT_CACERT: cluster.caCertificateFile,
      VAULT_TOKEN: tokens[actor],
    };
    await measure(company, `${name}, ${actor}`, async () => {
      await promisify(execFile)(process.execPath, [launcher, ...args], { env }).catch((error) => {
        if (!EXIT_CODES_OF_A_REPORT.includes(error.code) || error.stdout === "") throw error;
      });
    });
  }
}

async function timePages(company: Company): Promise<void> {
  for (const [actor, token] of Object.entries(company.tokens))
    await openPages(company.address, token, (name, step) => measure(company, `${name}, ${actor}`, step));
}

async function measure({ pid, costs }: Company, name: string, step: () => Promise<void>): Promise<void> {
  const [startMs, nodeUs, commandUs] = [performance.now(), processCpuUs(pid), childrenCpuUs()];
  await step();
  const cost = {
    ms: Math.round(performance.now() - startMs),
    nodeCpuMs: (processCpuUs(pid) - nodeUs) / 1000,
    commandCpuMs: (childrenCpuUs() - commandUs) / 1000,
  };
  costs.set(name, [...(costs.get(name) ?? []), cost]);
}

function report(companies: readonly Company[], json: string): void {
  const figures = companies.map(({ people, buildSeconds, indexSeconds, pid, costs }) => ({
    people,
    buildSeconds,
    indexSeconds,
    memory: processMemory(pid),
    costs: Object.fromEntries(costs),
  }));
  process.stdout.write(`\n${costsTable({ companies: figures })}\n\n`);
  for (const { people, memory } of figures) {
    const [own, peak] = [memory.anonymousMib, memory.peakMib].map(Math.round);
    process.stdout.write(`With ${people} people, the node has ${own} MiB of its own. Its peak was ${peak} MiB.\n`);
  }
  mkdirSync(dirname(json), { recursive: true });
  writeFileSync(json, `${JSON.stringify({ machine, companies: figures }, undefined, 2)}\n`);
}
