/** Revokes certificates at all nodes, while one client keeps issuing and another keeps downloading the CRL. */
import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster } from "@strongroom/cli";
import { callOf } from "../strongroom.ts";
import type { Call } from "../subject.ts";
import { issueOne, mountPki } from "./mount.ts";

interface Latency {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

export interface RevocationFigures {
  readonly perSecond: number;
  readonly latencies: Readonly<Record<string, Latency>>;
  /** As OpenSSL counts them in the CRL of each node. */
  readonly crlEntries: readonly number[];
}

export async function massRevocation(
  cluster: LocalCluster,
  { count, clients }: { readonly count: number; readonly clients: number },
): Promise<RevocationFigures> {
  await cluster.up();
  const calls = cluster.nodes.map(({ index }) => callOf(cluster, index));
  const node = (turn: number): Call => calls[turn % calls.length] as Call;
  const forEach = async (work: (i: number) => Promise<unknown>): Promise<number[]> => {
    const times: number[] = [];
    let next = 0;
    const client = async (): Promise<void> => {
      while (next < count) times.push(await timed(() => work(next++)));
    };
    await Promise.all(Array.from({ length: clients }, client));
    return times;
  };
  await mountPki(node(0));
  const serials: string[] = [];
  await forEach(async (i) => serials.push(await issueOne(node(i))));

  const beganMs = performance.now();
  let endedMs = 0;
  const meanwhile = async (pauseMs: number, work: (call: Call) => Promise<unknown>): Promise<number[]> => {
    const times: number[] = [];
    while (endedMs === 0) {
      times.push(await timed(() => work(node(times.length))));
      await sleep(pauseMs);
    }
    return times;
  };
  const [revoking, issuing, downloading] = await Promise.all([
    forEach((i) => node(i)("POST", "pki/revoke", { serial_number: serials[i] })).finally(() => {
      endedMs = performance.now();
    }),
    meanwhile(20, issueOne),
    meanwhile(250, crlOf),
  ]);
  const tenth = Math.ceil(count / 10);
  return {
    perSecond: (1000 * count) / (endedMs - beganMs),
    latencies: {
      "revoke, first tenth": latencyOf(revoking.slice(0, tenth)),
      "revoke, last tenth": latencyOf(revoking.slice(-tenth)),
      "issue meanwhile": latencyOf(issuing),
      "current CRL meanwhile": latencyOf(downloading),
    },
    crlEntries: await Promise.all(cluster.nodes.map(async ({ index }) => entriesIn(await crlOf(node(index))))),
  };
}

async function crlOf(call: Call): Promise<string> {
  return ((await call("GET", "pki/issuer/default/crl"))["data"] as { crl: string }).crl;
}

function entriesIn(crl: string): number {
  const text = execFileSync("openssl", ["crl", "-noout", "-text"], {
    input: crl,
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });
  return text.split("Serial Number:").length - 1;
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return performance.now() - beganMs;
}

function latencyOf(times: readonly number[]): Latency {
  const sorted = times.toSorted((a, b) => a - b);
  const at = (share: number): number => sorted[Math.floor(share * (sorted.length - 1))] ?? 0;
  return { p50Ms: at(0.5), p99Ms: at(0.99), maxMs: at(1) };
}
