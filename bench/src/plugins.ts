/** `npm run bench -- plugins`: the same plugins under three nodes of Strongroom and of OpenBao. The CPU time includes theirs. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isInLoopback, rerunInLoopback } from "@strongroom/test/loopback-network";
import { peerCommand } from "@strongroom/test/peers";
import { installPlugins } from "@strongroom/test/plugins";
import { startBao } from "./bao.ts";
import { builtPackage } from "./built-package.ts";
import { closedLoop, forSeconds } from "./closed-loop.ts";
import { type Connection, connectionsTo, type Request } from "./connection.ts";
import { comparison, contest, type Entrant, HEADER, type Row } from "./contest.ts";
import { inParallel } from "./in-parallel.ts";
import { enableJwt, JWT_ROLE, POD_CLAIMS } from "./jwt-login.ts";
import { saveResult } from "./machine.ts";
import { benchOptions, UsageError } from "./options.ts";
import { childrenOf } from "./process-cpu.ts";
import { startStrongroom } from "./strongroom.ts";
import type { Subject } from "./subject.ts";

const OPTIONS = {
  only: ["", "parts of names, such as 'read|login'"],
  clients: [16, "spread over the nodes"],
  seconds: [3, "of load in each round; --seconds 1 --rounds 3 --warm-up 4 takes about a minute"],
  rounds: [5, "for each row, which shows the median"],
  "warm-up": [20, "seconds of load on Strongroom before each row"],
  json: ["bench/results/plugins.json", "where the figures are written"],
} as const;

const BASE_PORT = 18_400;
const KEYS = 100;
const VALUE = { value: "v".repeat(512) };

interface Scene {
  readonly directory: string;
  readonly write: (path: string, body: object) => Promise<unknown>;
  readonly register: (typeAndName: string, command: "test-plugin" | "vault-plugin-auth-jwt") => Promise<unknown>;
}

/** Sets a server up, and returns the request with each number. */
type Work = (scene: Scene) => Promise<(n: number) => Request>;

const WORKS: Readonly<Record<string, Work>> = {
  async "read a value"(scene) {
    await mountEngine(scene, "reads");
    await inParallel(KEYS, (n) => scene.write(`reads/data/${n}`, VALUE));
    return (n) => ({ path: `reads/data/${n % KEYS}` });
  },
  async "write a value"(scene) {
    await mountEngine(scene, "writes");
    const body = JSON.stringify(VALUE);
    return (n) => ({ path: `writes/data/${n % KEYS}`, body });
  },
  async "leased credential"(scene) {
    await mountEngine(scene, "leases");
    return () => ({ path: "leases/creds/app" });
  },
  async "JWT login"({ register, write }) {
    await register("auth/jwt-plugin", "vault-plugin-auth-jwt");
    const signJwt = await enableJwt(write, "jwt-plugin");
    await write("auth/jwt/role/app", { ...JWT_ROLE, token_policies: ["bench"] });
    const body = JSON.stringify({ role: "app", jwt: signJwt(POD_CLAIMS) });
    return () => ({ path: "auth/jwt/login", body });
  },
  async "database user"({ register, write, directory }) {
    // The plugin keeps each user as a file that holds its password.
    mkdirSync(directory);
    writeFileSync(join(directory, "admin"), "first");
    await register("database/files", "test-plugin");
    await write("sys/mounts/database", { type: "database" });
    const account = { directory, username: "admin", password: "first" };
    await write("database/config/files", { plugin_name: "files", allowed_roles: "app", ...account });
    await write("database/roles/app", { db_name: "files", default_ttl: "1h" });
    return () => ({ path: "database/creds/app" });
  },
};

export async function pluginsBench(args: readonly string[]): Promise<void> {
  const { only, clients, seconds, rounds, json, "warm-up": warmUpSeconds } = benchOptions(args, OPTIONS);
  if (clients * seconds * rounds === 0) throw new UsageError("--clients, --seconds and --rounds must be above 0");
  const works = Object.entries(WORKS).filter(([name]) => only.split("|").some((part) => name.includes(part)));
  if (works.length === 0) throw new UsageError(`--only must name some of: ${Object.keys(WORKS).join(", ")}`);
  const launcher = builtPackage();
  peerCommand("OpenBao");
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
  const pluginDirectory = join(directory, "plugins");
  // The first call may download and build, which needs the network.
  const hashes = await installPlugins(pluginDirectory, "test-plugin", "vault-plugin-auth-jwt");
  if (!isInLoopback()) return rerunInLoopback();
  const place = (i: number) => ({
    directory: join(directory, String(i)),
    basePort: BASE_PORT + 100 * i,
    pluginDirectory,
  });
  const starts = [startStrongroom({ ...place(0), launcher }), startBao(place(1))];
  try {
    const subjects = await Promise.all(starts);
    const sceneOf = ({ name, asRoot }: Subject): Scene => ({
      directory: join(directory, name),
      write: (path, body) => asRoot("POST", path, body),
      register: (entry, command) =>
        asRoot("POST", `sys/plugins/catalog/${entry}`, { command, sha256: hashes[command] }),
    });
    const policy = 'path "*" { capabilities = ["read", "create", "update"] }';
    for (const { asRoot } of subjects) await asRoot("POST", "sys/policies/acl/bench", { policy });
    process.stdout.write(`${HEADER}\n`);
    const rows: Row[] = [];
    for (const [name, work] of works) {
      using connections = new DisposableStack();
      const entrants: Entrant[] = [];
      for (const subject of subjects) {
        entrants.push(entrantOf(subject, name, await work(sceneOf(subject)), connections, clients));
      }
      rows.push(...(await contest(entrants, { clients: [clients], seconds, rounds, warmUpSeconds })));
    }
    saveResult(json, { seconds, rounds, warmUpSeconds, rows });
    process.stdout.write(`\n${comparison(rows)}\nWritten to ${json}\n`);
    if (rows.some(({ subject, failures }) => subject === "strongroom" && failures > 0)) process.exitCode = 1;
  } finally {
    await Promise.allSettled(starts.map(async (starting) => (await starting).close()));
  }
}

/** Each mount has its own entry in the catalog, so that a registration disturbs no other. */
async function mountEngine({ register, write }: Scene, path: string): Promise<void> {
  await register(`secret/${path}`, "test-plugin");
  await write(`sys/mounts/${path}`, { type: path });
}

function entrantOf(
  subject: Subject,
  name: string,
  requests: (n: number) => Request,
  closing: DisposableStack,
  clients: number,
): Entrant {
  const connections = connectionsTo(subject, clients);
  for (const connection of connections) closing.defer(() => connection.close());
  let sent = 0;
  const work = (connection: Connection) => {
    const request = requests(sent++);
    return connection.send(request.path.startsWith("auth/") ? request : { ...request, token: subject.token });
  };
  const connect = async () => {
    await Promise.all(connections.map((connection) => connection.open()));
    return (seconds: number) => closedLoop(connections, { work, goesOn: forSeconds(seconds) });
  };
  const pids = () => subject.pids().flatMap((pid) => [pid, ...childrenOf(pid)]);
  return { subject: { ...subject, pids }, work: name, recipe: { connect } };
}
