/**
 * `node loopback-only.ts [--serves=PORT]… [--reaches=PORT]… -- COMMAND…` runs a command in a new network namespace that has
 * only loopback. If the namespace cannot be made, the command does not run.
 *
 * The caller can connect to the ports that the command `serves`, and the command to those that it `reaches`. Each has the
 * same number on 127.0.0.1 in both networks. This file runs once in each network, and relays through Unix sockets.
 */
import { notEqual } from "node:assert/strict";
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readlinkSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";

type Address = { readonly host: string; readonly port: number } | { readonly path: string };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    serves: { type: "string", multiple: true, default: [] },
    reaches: { type: "string", multiple: true, default: [] },
    // The outer process passes these to the inner one.
    sockets: { type: "string" },
    "outer-network": { type: "string" },
  },
});
const network = readlinkSync("/proc/self/ns/net");
const sockets = values.sockets ?? mkdtempSync(join(tmpdir(), "strongroom-relay-"));
process.once("exit", () => rmSync(sockets, { recursive: true, force: true }));

const child = await (values["outer-network"] === undefined ? startNamespace() : startCommand());
for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"] as const) process.on(signal, () => child.kill(signal));
child.once("exit", (code, signal) => process.exit(signal === null ? code : 128 + constants.signals[signal]));

async function startNamespace(): Promise<ChildProcess> {
  await relayPorts({ remote: values.serves, local: values.reaches });
  const user = process.getuid?.() === 0 ? [] : ["--map-root-user"];
  const inner = [import.meta.filename, `--sockets=${sockets}`, `--outer-network=${network}`, ...process.argv.slice(2)];
  return spawn("unshare", ["--net", ...user, process.execPath, ...inner], {
    stdio: ["inherit", "inherit", "inherit", "ipc"],
  });
}

async function startCommand(): Promise<ChildProcess> {
  notEqual(network, values["outer-network"], "unshare has made no new network");
  // A user's PATH may lack the folder of ip.
  execFileSync("ip", ["link", "set", "lo", "up"], { env: { PATH: `${process.env["PATH"]}:/usr/sbin` } });
  await relayPorts({ remote: values.reaches, local: values.serves });
  if (!process.connected) process.exit(1);
  const [program = "", ...args] = positionals;
  const command = spawn(program, args, { stdio: "inherit", env: commandEnvironment() });
  // The channel closes when the outer process ends, even by SIGKILL.
  process.once("disconnect", () => command.kill("SIGKILL"));
  return command;
}

/** No proxy and no metadata server can be reached, so the command should not wait for one. */
function commandEnvironment(): NodeJS.ProcessEnv {
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(?:https?|all)_proxy$/i.test(name))),
    AWS_EC2_METADATA_DISABLED: "true",
    SNOWFLAKE_DISABLE_PLATFORM_DETECTION: "true",
  };
}

/** The servers of the `local` ports are in this process's network, and those of the `remote` ports in the other. */
async function relayPorts({ local, remote }: Record<"local" | "remote", readonly string[]>): Promise<void> {
  const tcp = (port: string): Address => ({ host: "127.0.0.1", port: Number(port) });
  const unix = (port: string): Address => ({ path: join(sockets, port) });
  for (const port of local) await relay({ from: unix(port), to: tcp(port) });
  for (const port of remote) await relay({ from: tcp(port), to: unix(port) });
}

async function relay({ from, to }: Record<"from" | "to", Address>): Promise<void> {
  const options = { allowHalfOpen: true, noDelay: true };
  const server = createServer(options, (client) => {
    const upstream = connect({ ...to, ...options });
    client.on("error", () => upstream.destroy());
    upstream.on("error", () => client.destroy());
    client.pipe(upstream).pipe(client);
  });
  await once(server.listen(from), "listening");
}
