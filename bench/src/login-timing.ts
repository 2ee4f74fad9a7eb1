/**
 * `npm run bench -- login-timing`: whether the duration of a failed login shows that a name exists. One client alternates
 * between an unknown name and a wrong secret, on one connection, and swaps their order in every other pair.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { json } from "node:stream/consumers";
import { LocalCluster } from "@strongroom/cli";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";

type Post = readonly [path: string, body: object];

interface Method {
  readonly type: string;
  readonly create: Post;
  login(name: string): Post;
}

const KNOWN = "alice";
const UNKNOWN = "alina";
const WARM_UP_TRIES = 50;
const METHODS: readonly Method[] = [
  {
    type: "userpass",
    create: [`auth/userpass/users/${KNOWN}`, { password: "right" }],
    login: (name) => [`auth/userpass/login/${name}`, { password: "wrong" }],
  },
  {
    type: "approle",
    create: ["auth/approle/role/app", { role_id: KNOWN }],
    login: (name) => ["auth/approle/login", { role_id: name, secret_id: "wrong" }],
  },
];

export async function loginTimingBench(args: readonly string[]): Promise<void> {
  const values = benchOptions(args, {
    tries: [1000, "of each kind"],
    methods: ["userpass,approle", "separated by commas"],
    "base-port": [18_940, "first of the server's ports"],
    json: ["bench/results/login-timing.json", "where the figures are written"],
  });
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const cluster = await LocalCluster.create({ directory, nodes: 1, basePort: values["base-port"] });
  const agent = new Agent({ keepAlive: true, ca: readFileSync(cluster.caCertificateFile) });
  try {
    await cluster.up();
    process.stdout.write("medians       wrong secret, ms  unknown name, ms  difference\n");
    const rows = [];
    for (const method of METHODS.filter(({ type }) => values.methods.split(",").includes(type))) {
      await enable(cluster, method);
      const { wrongMs, unknownMs } = await measure(values.tries, (name) =>
        failedLogin(cluster, agent, method.login(name)),
      );
      const percent = 100 * (unknownMs / wrongMs - 1);
      const times = [wrongMs, unknownMs].map((ms) => ms.toFixed(3).padStart(18)).join("");
      process.stdout.write(`${method.type.padEnd(12)}${times}${percent.toFixed(1).padStart(10)} %\n`);
      rows.push({ method: method.type, wrongMs, unknownMs, percent });
    }
    mkdirSync(dirname(values.json), { recursive: true });
    writeFileSync(values.json, `${JSON.stringify({ machine, tries: values.tries, rows }, undefined, 2)}\n`);
  } finally {
    agent.destroy();
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Failures are counted as usual, but never lock the names out. */
async function enable(cluster: LocalCluster, { type, create }: Method): Promise<void> {
  const tuning = { user_lockout_config: { lockout_threshold: "1000000" } };
  const posts: readonly Post[] = [[`sys/auth/${type}`, { type }], [`sys/auth/${type}/tune`, tuning], create];
  for (const [path, body] of posts) {
    const { status, text } = await cluster.request(0, { method: "POST", path, body: JSON.stringify(body) });
    if (status >= 300) throw new Error(`${path}: ${status} ${text}`);
  }
}

async function measure(
  tries: number,
  fail: (name: string) => Promise<string>,
): Promise<{ wrongMs: number; unknownMs: number }> {
  const durations = { [KNOWN]: [] as number[], [UNKNOWN]: [] as number[] };
  const order: (keyof typeof durations)[] = [KNOWN, UNKNOWN];
  const errors = new Set<string>();
  for (let i = -WARM_UP_TRIES; i < tries; i++) {
    for (const name of i % 2 === 0 ? order : order.toReversed()) {
      const startMs = performance.now();
      errors.add(await fail(name));
      if (i >= 0) durations[name].push(performance.now() - startMs);
    }
  }
  if (errors.size > 1) throw new Error(`the errors differ: ${[...errors].join("; ")}`);
  return { wrongMs: median(durations[KNOWN]), unknownMs: median(durations[UNKNOWN]) };
}

/** Returns the error's text. */
async function failedLogin({ nodes }: LocalCluster, agent: Agent, [path, body]: Post): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(`${nodes[0]?.apiAddress}/v1/${path}`, { method: "POST", agent }, resolve)
      .on("error", reject)
      .end(JSON.stringify(body));
  });
  if (response.statusCode !== 400) throw new Error(`${path}: status ${response.statusCode}`);
  return ((await json(response)) as { readonly errors: readonly string[] }).errors.join();
}
