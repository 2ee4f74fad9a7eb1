import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeServerCertificates } from "@strongroom/cluster";
import { nodeEntropy } from "@strongroom/runtime/node";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { examineNode } from "./index.ts";

const NONE = { apiAddress: undefined, clusterAddress: undefined, raftPath: undefined, raftNodeId: undefined };
/** The node also takes the next ports, which any connection from 127.0.0.1 might have. */
const HOST = "127.0.0.77";
const DAY_MS = 86_400_000;

let directory: string;
let data: string;
let port: number;

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-diagnose-"));
  data = join(directory, "data");
  const free = createServer().listen({ host: HOST, port: 0 });
  await once(free, "listening");
  ({ port } = free.address() as AddressInfo);
  free.close();
  await once(free, "close");
});
afterEach(() => rmSync(directory, { recursive: true }));

/** What is wrong, as `check: status`, with the messages. */
async function problems(listener = ""): Promise<Readonly<Record<string, string>>> {
  const file = join(directory, "node.hcl");
  writeFileSync(
    file,
    `storage "raft" { path = "${data}" }\nlistener "tcp" { address = "${HOST}:${port}" ${listener} }`,
  );
  const { findings } = await examineNode([file], NONE);
  // The limits and the swap are those of the machine that runs the test.
  const machine = new Set(["open-files", "core-dumps", "swap", "disk-sync", "disk-space"]);
  const wrong = findings.filter(({ check, status }) => status !== "ok" && !machine.has(check));
  expect(wrong.every(({ advice }) => advice !== undefined)).toBe(true);
  return Object.fromEntries(wrong.map(({ check, status, message }) => [`${check}: ${status}`, message]));
}

function certificateFrom(nowMs: number, { host = HOST, chain = "" } = {}): string {
  const { certPem, keyPem } = makeServerCertificates({ hosts: [host], nowMs, entropy: nodeEntropy });
  writeFileSync(join(directory, "tls.crt"), certPem + chain);
  writeFileSync(join(directory, "tls.key"), keyPem);
  return `tls_cert_file = "${directory}/tls.crt" tls_key_file = "${directory}/tls.key"`;
}

describe("the examination of a node", () => {
  it("finds nothing on a sound machine, before and after the first start, and leaves nothing behind", async () => {
    expect(await problems()).toEqual({});
    expect(existsSync(data)).toBe(false);
    mkdirSync(data, { mode: 0o700 });
    expect(await problems()).toEqual({});
    expect(readdirSync(data)).toEqual([]);
  });

  it("finds a directory that others can read, and a node that must not return", async () => {
    mkdirSync(data);
    chmodSync(data, 0o755);
    writeFileSync(join(data, "quarantined"), "This node is quarantined because of a test.\n");
    expect(await problems()).toMatchObject({
      "data-directory: warning": expect.stringContaining("Other users can read"),
      "node-state: failure": expect.stringContaining("because of a test"),
    });
  });

  it("finds certificates that have expired, expire soon, or fit no key", async () => {
    expect(await problems(certificateFrom(Date.now()))).toEqual({});
    expect(await problems(certificateFrom(Date.now() - 80 * DAY_MS))).toMatchObject({
      "certificate: warning": expect.stringMatching(/valid for (9|10) more days/),
    });
    const expired = certificateFrom(Date.now() - 100 * DAY_MS);
    expect(await problems(expired)).toMatchObject({ "certificate: failure": expect.stringContaining("has expired") });
    writeFileSync(
      join(directory, "tls.key"),
      makeServerCertificates({ hosts: ["a"], nowMs: 0, entropy: nodeEntropy }).keyPem,
    );
    expect(await problems(expired)).toMatchObject({
      "certificate: failure": expect.stringContaining("does not belong"),
    });
  });

  it("finds an expired CA in the chain, and a certificate without the host of api_addr", async () => {
    const chain = makeServerCertificates({ hosts: ["a"], nowMs: 2 * DAY_MS, entropy: nodeEntropy }).caPem;
    expect(await problems(certificateFrom(Date.now(), { host: "localhost", chain }))).toEqual({
      "certificate: failure": expect.stringContaining("certificate 3 of the chain expired"),
      "certificate-name: warning": expect.stringContaining(`valid for ${HOST}`),
    });
  });

  it("names the files of other users, unless a group shares them", async () => {
    mkdirSync(join(data, "wal"), { recursive: true, mode: 0o700 });
    chmodSync(join(data, "wal"), 0o770);
    const user = vi.spyOn(process as { getuid(): number }, "getuid").mockReturnValue(4711);
    onTestFinished(() => user.mockRestore());
    expect(await problems()).toEqual({});
    writeFileSync(join(data, "wal/segment"), "", { mode: 0o600 });
    const { findings } = await examineNode([join(directory, "node.hcl")], NONE);
    expect(findings.slice(1, 3)).toMatchObject([
      {
        status: "failure",
        message: expect.stringContaining("wal/segment"),
        advice: expect.stringContaining("chown -R 4711"),
      },
      { check: "node-state", status: "skipped" },
    ]);
  });

  it("leaves an audit device on the disk of the data to the node's conditions", async () => {
    mkdirSync(join(data, "audit"), { recursive: true, mode: 0o700 });
    const statuses = [{ path: "here/", sharedFile: join(directory, "audit.log") }, { path: "elsewhere/" }];
    writeFileSync(join(data, "audit", "devices.json"), JSON.stringify(statuses));
    expect(await problems()).toEqual({});
  });

  it("finds an address that another program uses, and plain HTTP", async () => {
    const other = createServer().listen({ host: HOST, port });
    await once(other, "listening");
    try {
      expect(await problems("tls_disable = true")).toMatchObject({
        "addresses: failure": expect.stringContaining("already in use"),
        "certificate: warning": expect.stringContaining("plain HTTP"),
      });
    } finally {
      other.close();
    }
  });

  it("stops at a configuration with which no server starts", async () => {
    const { findings, node } = await examineNode([join(directory, "absent.hcl")], NONE);
    expect([findings.map(({ check, status }) => [check, status]), node]).toEqual([
      [["configuration", "failure"]],
      undefined,
    ]);
  });
});
