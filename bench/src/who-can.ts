/** `npm run bench -- who-can`: the time of `policy who-can` and `policy diff` with many entities and policies. */
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { LocalCluster } from "@strongroom/cli";
import { builtPackage } from "./built-package.ts";
import { inParallel } from "./in-parallel.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";

const GROUPS = 100;
const RULES = 5;

export async function whoCanBench(args: readonly string[]): Promise<void> {
  const { entities, policies, rounds, json, ...values } = benchOptions(args, {
    entities: [10_000, "each with three policies of its own, and one of its group"],
    policies: [1_000, `each with ${RULES} rules, one of them a template`],
    rounds: [5, "of each request"],
    "base-port": [18_940, "first of the server's ports"],
    json: ["bench/results/who-can.json", "where the figures are written"],
  });
  const launcher = builtPackage();
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const cluster = await LocalCluster.create({
    launcher,
    directory,
    temporary: true,
    nodes: 1,
    basePort: values["base-port"],
  });
  const post = async (path: string, body: object): Promise<Readonly<Record<string, unknown>>> => {
    const answer = await cluster.request(0, { method: "POST", path, body: JSON.stringify(body) });
    if (answer.status >= 300) throw new Error(`${path}: ${answer.status} ${answer.text}`);
    return answer.json?.data ?? {};
  };
  try {
    await cluster.up();
    await inParallel(policies, (i) => post(`sys/policies/acl/p${i}`, { policy: policyText(i, "read") }));
    const made = await inParallel(entities, (i) => {
      const own = [i, 7 * i + 1, 31 * i + Math.floor(i / policies)].map((n) => `p${n % policies}`);
      return post("identity/entity", { name: `e${i}`, policies: own });
    });
    for (let group = 0; group < GROUPS; group++) {
      const members = made.filter((_, i) => i % GROUPS === group).map(({ id }) => id);
      await post("identity/group", {
        name: `g${group}`,
        policies: [`p${group % policies}`],
        member_entity_ids: members,
      });
    }
    const requests = {
      "who-can, a team's secret": ["who-can", { path: "secret/data/team-1/0/db" }],
      "who-can, everyone's secret": ["who-can", { path: "secret/data/shared/db" }],
      "who-can, by a template": ["who-can", { path: "secret/data/home/e1/db" }],
      "diff of one policy": ["diff", { name: "p1", policy: policyText(1, "update") }],
    } as const;
    const figures = [];
    for (const [name, [endpoint, body]] of Object.entries(requests)) {
      const timesMs = [];
      let holders = 0;
      for (let round = 0; round < rounds; round++) {
        const startMs = performance.now();
        holders = ((await post(`sys/policies/${endpoint}`, body))["holders"] as readonly unknown[]).length;
        timesMs.push(Math.round(performance.now() - startMs));
      }
      figures.push({ name, holders, timesMs });
      const times = `median ${median(timesMs)} ms, at most ${Math.max(...timesMs)} ms`;
      process.stdout.write(`${name.padEnd(28)}${String(holders).padStart(6)} holders   ${times}\n`);
    }
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, entities, policies, figures }, undefined, 2)}\n`);
  } finally {
    await cluster.close();
  }
}

function policyText(team: number, capability: string): string {
  const own = Array.from({ length: RULES - 2 }, (_, i) => `secret/data/team-${team}/${i}/*`);
  return [...own, "secret/data/shared/*", "secret/data/home/{{identity.entity.name}}/*"]
    .map((path) => `path "${path}" { capabilities = ["${capability}"] }`)
    .join("\n");
}
