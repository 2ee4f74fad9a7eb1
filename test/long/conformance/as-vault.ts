/** The program that hvac's tests start as `vault`. It replaces itself with Strongroom, so that their signals arrive. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { freePort } from "@strongroom/network/testing";
import { STRONGROOM } from "../../services/guarantees/server-process.ts";

/** The tests choose what they expect by this version. */
const VERSION_LINE = "Vault v2.0.1\n";

/** The tests configure storage in memory, which only a development server has. */
async function withRaftStorage(file: string): Promise<string> {
  const given = JSON.parse(readFileSync(file, "utf8")) as { readonly listener: { readonly tcp: object } };
  const directory = mkdtempSync(join(homedir(), "server-"));
  const config = {
    ...given,
    backend: undefined,
    storage: { raft: { path: join(directory, "data"), node_id: "hvac" } },
    listener: { tcp: { ...given.listener.tcp, cluster_address: `127.0.0.1:${await freePort()}` } },
    // The tests do not read the server's output, and a full pipe would block it.
    log_level: "error",
  };
  const translated = join(directory, "config.json");
  writeFileSync(translated, JSON.stringify(config));
  return translated;
}

const args = process.argv.slice(2);
if (args[0] === "server") args[1] = `-config=${await withRaftStorage(args[1]?.replace("-config=", "") ?? "")}`;
if (args[0] === "-version") process.stdout.write(VERSION_LINE);
else process.execve?.(process.execPath, [process.execPath, STRONGROOM, ...args], process.env);
