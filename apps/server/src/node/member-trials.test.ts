import { once } from "node:events";
import type { RequestListener } from "node:http";
import { createServer, type Server, type ServerOptions } from "node:https";
import type { AddressInfo } from "node:net";
import { REQUEST_ID_HEADER } from "@strongroom/api";
import { makeHttpsCa, makeServerCertificates } from "@strongroom/cluster";
import { freePort } from "@strongroom/network/testing";
import { MetricsRegistry, silentLogger } from "@strongroom/runtime";
import { nodeEntropy as entropy } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { MemberTrials } from "./member-trials.ts";

const DAY_MS = 86_400_000;
const ca = makeHttpsCa({ entropy, nowMs: Date.now() - 400 * DAY_MS });

let time: VirtualTime;
let server: Server | undefined;
let port: number;
/** The member's answer about its certificates. */
let chains: readonly string[] | undefined;
let isClockWrong: boolean;

function certificate({ hosts = ["127.0.0.1"], ageDays = 0 } = {}) {
  const { certPem, keyPem } = makeServerCertificates({ hosts, nowMs: Date.now() - ageDays * DAY_MS, entropy, ca });
  return { cert: certPem, key: keyPem };
}

/** Starts the member's listener in place of the last one. */
async function listen(
  options: ServerOptions & { readonly cert: string },
  answer: RequestListener = (_request, response) => response.end("{}"),
): Promise<void> {
  server?.close().closeAllConnections();
  server = createServer(options, answer).listen(port, "127.0.0.1");
  await once(server, "listening");
  port = (server.address() as AddressInfo).port;
  chains = [options.cert];
}

/** Starts a node's trials, and returns the condition's subjects after so many passes. */
async function subjectsAfter(passes = 2): Promise<readonly string[]> {
  const metrics = new MetricsRegistry();
  const trials = new MemberTrials({
    clock: time,
    timers: time,
    logger: silentLogger,
    metrics,
    members: () => [{ nodeId: 7, name: "node-7", apiAddress: `https://127.0.0.1:${port}` }],
    chainsOf: async () => chains,
    isClockWrong: async () => isClockWrong,
  });
  for (let pass = 0; pass < passes; pass++) await trials.look();
  const [state] = metrics.snapshot().conditions ?? [];
  expect(state).toMatchObject({ kind: { name: "member_unusable" }, doubt: undefined });
  return state?.subjects.map(({ name, detail }) => `${name} ${detail}`) ?? [];
}

beforeEach(() => {
  time = new VirtualTime();
  [port, isClockWrong] = [0, false];
});
afterEach(() => server?.close().closeAllConnections());

describe("a member's trial fails", () => {
  it.each([
    ["has expired", 100, "CERT_HAS_EXPIRED"],
    ["is not valid yet", -365, "CERT_NOT_YET_VALID"],
  ])("if its certificate %s", async (_fault, ageDays, code) => {
    await listen(certificate({ ageDays }));
    expect(await subjectsAfter()).toEqual([expect.stringMatching(`^node-7 at https://127.0.0.1:${port}, .*${code}`)]);
  });

  it("also if the nodes lack the CA of that certificate", async () => {
    const { cert, key } = certificate({ ageDays: 100 });
    await listen({ cert: cert.replace(ca.caPem, ""), key });
    expect(await subjectsAfter()).toEqual([expect.stringContaining("CERT_HAS_EXPIRED")]);
  });

  it("if its health ends with an error", async () => {
    await listen(certificate(), (_request, response) => response.writeHead(500, { [REQUEST_ID_HEADER]: "1" }).end());
    expect(await subjectsAfter()).toEqual([expect.stringContaining("answers with the status 500")]);
  });

  it("if its health does not answer", async () => {
    await listen(certificate(), () => time.advance(10_000));
    expect(await subjectsAfter()).toEqual([expect.stringContaining("sys/health does not answer")]);
  });
});

describe("a trial raises no alarm", () => {
  it("after one failure", async () => {
    await listen(certificate({ ageDays: 100 }));
    expect(await subjectsAfter(1)).toEqual([]);
  });

  it("for a port that this node cannot reach", async () => {
    [port, chains] = [await freePort(), [certificate().cert]];
    expect(await subjectsAfter()).toEqual([]);
  });

  it("for a balancer with a certificate of its own, whatever it answers", async () => {
    await listen(certificate(), (_request, response) => response.writeHead(502).end());
    chains = [certificate().cert];
    expect(await subjectsAfter()).toEqual([]);
  });

  it("for a balancer that has the member's certificate, and answers in place of a sealed member", async () => {
    await listen(certificate(), (_request, response) => response.writeHead(503).end("No server is available"));
    expect(await subjectsAfter()).toEqual([]);
  });

  it("for a CA that the nodes lack", async () => {
    const { cert, key } = certificate();
    expect(cert).toContain(ca.caPem);
    await listen({ cert: cert.replace(ca.caPem, ""), key });
    expect(await subjectsAfter()).toEqual([]);
  });

  it("for a certificate that lacks the host of the address", async () => {
    await listen(certificate({ hosts: ["balancer.example"] }));
    expect(await subjectsAfter(3)).toEqual([]);
  });

  it.each(["TLSv1.2", "TLSv1.3"] as const)("for a listener that needs client certificates: %s", async (maxVersion) => {
    await listen({ ...certificate(), requestCert: true, ca: ca.caPem, maxVersion });
    expect(await subjectsAfter()).toEqual([]);
  });

  it("for a member that does not tell its certificates", async () => {
    await listen(certificate({ ageDays: 100 }));
    chains = undefined;
    expect(await subjectsAfter()).toEqual([]);
  });

  it("on a node whose own clock is wrong", async () => {
    await listen(certificate({ ageDays: 100 }));
    isClockWrong = true;
    expect(await subjectsAfter()).toEqual([]);
  });
});
