/** OpenBao and HashiCorp Vault, the programs that tests and benchmarks run beside Strongroom. */
import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { isInLoopback } from "./loopback-network.ts";

const SERVICES = resolve(import.meta.dirname, "../programs");

export const VAULTS = ["Vault 2.0.1", "Vault 1.21.4"] as const;
export const PEERS = ["OpenBao", ...VAULTS] as const;
export type Peer = (typeof PEERS)[number];

/** Returns the sources of the tests of a complete move: Vault 2.0.1, or those that `MOVE_SOURCES` names, or `all`. */
export function moveSources(): readonly Peer[] {
  const given = process.env["MOVE_SOURCES"] || VAULTS[0];
  if (given === "all") return [...VAULTS, "OpenBao"];
  return given.split(",").map((name) => {
    const peer = PEERS.find((one) => one === name.trim());
    if (peer === undefined) throw new Error(`MOVE_SOURCES must be "all", or some of ${PEERS.join(", ")}`);
    return peer;
  });
}

/** The ports on 127.0.0.1 that a peer shares with its caller. Vault has no other connection. */
export interface PeerPorts {
  /** The peer's own listeners. */
  readonly serves?: readonly number[];
  /** The caller's servers, such as Strongroom, a database or another peer. */
  readonly reaches?: readonly number[];
}

/**
 * Returns the program and the first arguments that run a peer, which it installs if it is missing. Append the arguments
 * of `bao` or `vault`. Each process of Vault runs in a network of its own, which has only loopback, unless the
 * whole benchmark is in such a network. The variable `BAO` names another program in place of the installed OpenBao.
 */
export function peerCommand(peer: Peer, { serves = [], reaches = [] }: PeerPorts = {}): readonly [string, ...string[]] {
  if (peer === "OpenBao") return [process.env["BAO"] ?? install("openbao")];
  const program = install("vault", peer.slice("Vault ".length));
  if (isInLoopback()) return [program];
  return [
    process.execPath,
    join(SERVICES, "loopback-only.ts"),
    ...serves.map((port) => `--serves=${port}`),
    ...reaches.map((port) => `--reaches=${port}`),
    "--",
    program,
  ];
}

/** Returns the path of the program that the script installs. */
function install(script: string, ...args: readonly string[]): string {
  return execFileSync(join(SERVICES, `${script}.sh`), args, { encoding: "utf8", stdio: "pipe" }).trim();
}
