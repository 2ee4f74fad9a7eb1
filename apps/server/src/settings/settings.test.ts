import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClusterCa, NodeIdentity, signNodeCertificate } from "@strongroom/cluster";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { parseServerConfigs } from "../config/index.ts";
import { defaultWorkers, resolveSettings } from "./settings.ts";

const world = { clock: new VirtualTime(), entropy: new SeededRandom(3) };
let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-settings-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function joinTokenOf(overrides: { joinToken?: string } = {}): string | undefined {
  const source = `storage "raft" { path = "${directory}/data" }
    listener "tcp" { tls_disable = true }
    join_file = "${directory}/token"`;
  const config = parseServerConfigs([{ name: "c.hcl", source }]);
  return resolveSettings(config, { joinToken: undefined, logLevel: undefined, ...overrides }, world).joinToken;
}

/** Creates the files of a node that has joined. */
function makeMember(): void {
  const clusterId = "0b0c5c5e-6a37-4d2a-9c39-1a2b3c4d5e6f";
  const identity = NodeIdentity.open(join(directory, "data"));
  const ca = createClusterCa({ clusterId, entropy: world.entropy });
  const { publicKeySpki } = identity;
  identity.adopt({
    clusterId,
    nodeId: 5,
    name: "n",
    certificateDer: signNodeCertificate(ca, { clusterId, nodeId: 5, publicKeySpki, entropy: world.entropy }),
    caCertificateDer: ca.certificateDer,
    clusterAddress: "a:1",
    apiAddress: "https://a:1",
    grpcAddress: "",
  });
}

describe("join_file", () => {
  it("gives a member the token that completes its join, unless one is given otherwise", () => {
    writeFileSync(join(directory, "token"), "srjoin.file\n");
    makeMember();
    expect(joinTokenOf()).toBe("srjoin.file");
    expect(joinTokenOf({ joinToken: "srjoin.environment" })).toBe("srjoin.environment");
  });

  it("may be missing or empty", () => {
    expect(joinTokenOf()).toBeUndefined();
    writeFileSync(join(directory, "token"), "\n");
    makeMember();
    expect(joinTokenOf()).toBeUndefined();
  });
});

describe("a memory limit", () => {
  it.each([
    [0, 4, false],
    [512, 1, true],
    [1024, 1, false],
    [1024, 2, true],
    [2048, 4, false],
  ])("of %i MiB for %i workers means smaller heaps: %s", (mebibytes, workers, isShort) => {
    const limit = vi.spyOn(process, "constrainedMemory").mockReturnValue(mebibytes * 2 ** 20);
    onTestFinished(() => limit.mockRestore());
    const source = `storage "raft" { path = "${directory}/data" }
      listener "tcp" { tls_disable = true }
      workers = ${workers}`;
    const config = parseServerConfigs([{ name: "c.hcl", source }]);
    expect(resolveSettings(config, { joinToken: undefined, logLevel: undefined }, world).isMemoryShort).toBe(isShort);
  });
});

describe("defaultWorkers", () => {
  it("follows the cores, and the sizing table under a memory limit", () => {
    const workers = (mebibytes: number): number => defaultWorkers(64, mebibytes * 2 ** 20);
    expect([256, 1024, 1536, 2048, 8192].map(workers)).toEqual([1, 1, 2, 4, 16]);
    expect([0, 2 ** 64].map((limit) => defaultWorkers(64, limit))).toEqual([64, 64]);
  });
});
