/** The servers that a laptop talks to. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { freePort, startProgram } from "@strongroom/network/testing";
import { eventually } from "@strongroom/runtime/testing";
import { blocksOf } from "../../services/docs/guide.ts";
import { randomBasePort } from "../install/trials.ts";
import { type Laptop, Script } from "./laptop.ts";

export interface Server {
  readonly address: string;
  readonly rootToken: string;
  readonly caFile?: string;
}

/** Starts the development server on the laptop, with the command of First steps. */
export async function startDevelopmentServer(
  laptop: Laptop,
  cleanUp: AsyncDisposableStack,
  { withTls } = { withTls: false },
): Promise<Server> {
  const [command = ""] = blocksOf("../start/first-steps.md", { heading: "Start a server" });
  const listen = `127.0.0.1:${await freePort()}`;
  const tls = withTls ? " -dev-tls '-dev-cluster-json=server.json'" : "";
  const server = cleanUp.use(new Script(laptop, `${command.trim()} '-dev-listen-address=${listen}'${tls}`));
  const isUp = eventually(() => assert.match(server.output, /Development mode should NOT/), { timeoutMs: 180_000 });
  await Promise.race([isUp, server.ended.then(({ output }) => assert.fail(`The server has ended:\n${output}`))]);
  if (!withTls) return { address: `http://${listen}`, rootToken: "root" };
  const file = join(laptop.home, "server.json");
  await eventually(() => readFileSync(file));
  const { ca_cert_path: caFile } = JSON.parse(readFileSync(file, "utf8")) as { readonly ca_cert_path: string };
  return { address: `https://${listen}`, rootToken: "root", caFile };
}

/** Starts three nodes with TLS on this machine, which must run Linux, from the bundle. */
export async function startCluster(folder: string, cleanUp: AsyncDisposableStack): Promise<Server> {
  const bundle = join(import.meta.dirname, "../../../lib/bin/strongroom.js");
  const command = [process.execPath, bundle, "demo", `-dir=${folder}`, `-base-port=${randomBasePort()}`];
  cleanUp.defer(await startProgram(command, (output) => assert.match(output, /Ctrl-C stops/), process.env));
  const cluster = JSON.parse(readFileSync(join(folder, "cluster.json"), "utf8")) as {
    readonly ca_cert: string;
    readonly root_token: string;
    readonly nodes: readonly [{ readonly api_addr: string }];
  };
  return { address: cluster.nodes[0].api_addr, rootToken: cluster.root_token, caFile: cluster.ca_cert };
}

/** Returns the laptop with the variables of the server's administrator. */
export function asAdministrator(laptop: Laptop, { address, rootToken, caFile }: Server): Laptop {
  const trust = caFile === undefined ? {} : { VAULT_CACERT: caFile, CURL_CA_BUNDLE: caFile };
  return { ...laptop, environment: { ...laptop.environment, VAULT_ADDR: address, VAULT_TOKEN: rootToken, ...trust } };
}
