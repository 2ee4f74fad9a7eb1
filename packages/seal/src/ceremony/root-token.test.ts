import { toHex, utf8 } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { CeremonyRefusedError, WrongShareError } from "../errors.ts";
import { TestCluster } from "../testing/test-cluster.ts";
import type { TokenEncoding } from "./ceremony-messages.ts";
import { CEREMONY_TTL_MS } from "./unseal-ceremony.ts";

const TOKEN_CHARACTERS = 28;
const password = (): TokenEncoding => ({ type: "otp", otp: utf8("k".repeat(TOKEN_CHARACTERS)) });

async function openCluster(): Promise<TestCluster> {
  const cluster = await TestCluster.start(3);
  for (const node of cluster.nodes.values()) node.open = true;
  return cluster;
}

const operations = (cluster: TestCluster, node: number) => cluster.node(node).service.operations;

async function give(cluster: TestCluster, node: number, share: Uint8Array) {
  const { nonce = "" } = (await operations(cluster, node).look({ kind: "generate-root" })) ?? {};
  return operations(cluster, node).giveRootTokenShare(Buffer.from(nonce.replaceAll("-", ""), "hex"), share);
}

describe("the generation of a root token", () => {
  it("needs the threshold of shares, given to any nodes, and combines the token with the password", async () => {
    const cluster = await openCluster();
    await operations(cluster, 2).beginRootToken(password());
    for (const [node, share] of [
      [1, 0],
      [2, 3],
      [3, 3],
    ] as const) {
      expect((await give(cluster, node, cluster.share(share))).state).toBe("collecting");
    }
    expect(cluster.tokens).toEqual([]);
    const { state, result } = await give(cluster, 3, cluster.share(1));
    expect(state).toBe("complete");
    const combined = Buffer.from(result.encodedToken ?? "", "base64");
    expect(combined.map((byte) => byte ^ 0x6b).toString()).toBe(cluster.tokens[0]);
    expect(cluster.tokens).toHaveLength(1);
    expect(await operations(cluster, 1).look({ kind: "generate-root" })).toBeUndefined();
    await expect(give(cluster, 1, cluster.share(0))).rejects.toThrow(CeremonyRefusedError);
  });

  it("runs once at a time, and ends when it is cancelled, expires, or its collector changes", async () => {
    const cluster = await openCluster();
    for (const end of ["cancelled", "expired", "interrupted"]) {
      const { id } = await operations(cluster, 3).beginRootToken(password());
      await expect(operations(cluster, 1).beginRootToken(password())).rejects.toThrow(/already in progress/);
      await give(cluster, 2, cluster.share(0));
      if (end === "cancelled") await operations(cluster, 2).cancelRootToken();
      else if (end === "expired") cluster.time.advance(CEREMONY_TTL_MS);
      else cluster.node(1).service.close();
      expect((await operations(cluster, 2).look({ id }))?.state).toBe(end);
    }
    expect(cluster.tokens).toEqual([]);
  });

  it("is refused by a sealed leader", async () => {
    const cluster = await openCluster();
    cluster.node(1).open = false;
    await expect(operations(cluster, 2).beginRootToken(password())).rejects.toThrow(/sealed/);
  });
});

describe("a ceremony that is watched", () => {
  it("shows at once who gave a share and that one was wrong, and its end", async () => {
    const cluster = await openCluster();
    cluster.labels = ["Ana", "Bo"];
    const { id, revision } = await operations(cluster, 1).beginRootToken(password());
    const waiting = operations(cluster, 3).look({ id }, revision, 1_000);
    await give(cluster, 2, cluster.share(1));
    const first = await waiting;
    expect(first?.custodians.map(({ label, givenMs }) => [label, givenMs > 0])).toEqual([
      ["Ana", false],
      ["Bo", true],
      ["", false],
      ["", false],
      ["", false],
    ]);
    await expect(give(cluster, 3, new Uint8Array(33).fill(1))).rejects.toThrow(WrongShareError);
    expect(await operations(cluster, 2).look({ id }, first?.revision, 1_000)).toMatchObject({ wrongShares: 1 });
    await operations(cluster, 1).cancelRootToken();
    expect(await operations(cluster, 2).look({ id }, 99, 1_000)).toMatchObject({ state: "cancelled" });
    expect(cluster.steps).toEqual([
      "generate-root started 0/3",
      "generate-root share-given 2 Bo 1/3",
      "generate-root cancelled 1/3",
    ]);
  });

  it("answers after a while without a change, and nothing for an id that it does not know", async () => {
    const cluster = await openCluster();
    const view = await operations(cluster, 1).beginRootToken(password());
    const waiting = operations(cluster, 1).look({ id: view.id }, view.revision, 1_000);
    cluster.time.advance(1_000);
    expect(await waiting).toEqual(view);
    expect(await operations(cluster, 1).look({ id: toHex(new Uint8Array(16)) })).toBeUndefined();
  });

  it("is an unsealing, from its first share on", async () => {
    const cluster = await TestCluster.start(3);
    const give = (node: number, share: number) =>
      cluster.node(node).service.submitShare(cluster.share(share), "192.0.2.1");
    await give(2, 0);
    const [view] = await operations(cluster, 3).running();
    expect(view).toMatchObject({ kind: "unseal", state: "collecting", required: 3 });
    await cluster.node(2).service.withdrawShares("192.0.2.1");
    for (const share of [4, 3, 2]) await give(3, share);
    const id = view?.id ?? "";
    expect(await operations(cluster, 2).look({ id })).toMatchObject({
      state: "complete",
      result: { opened: [1, 2, 3], failed: [] },
    });
    expect(cluster.steps).toEqual([
      "unseal started 0/3",
      "unseal share-given 1 1/3",
      "unseal shares-withdrawn 0/3",
      "unseal share-given 5 1/3",
      "unseal share-given 4 2/3",
      "unseal share-given 3 3/3",
      "unseal complete 3/3",
    ]);
  });
});
