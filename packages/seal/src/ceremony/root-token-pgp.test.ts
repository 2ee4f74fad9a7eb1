import { describe, expect, it, onTestFinished } from "vitest";
import { parsePgpKey } from "../pgp.ts";
import { Gpg } from "../testing/gpg.ts";
import { TestCluster } from "../testing/test-cluster.ts";

describe("the generation of a root token", () => {
  it("encrypts the token to a PGP key", async () => {
    const gpg = new Gpg();
    onTestFinished(() => gpg.close());
    const cluster = await TestCluster.start(3);
    for (const node of cluster.nodes.values()) node.open = true;
    const key = await parsePgpKey(gpg.createKey("ana"));
    const { settings, nonce } = await cluster.node(1).service.operations.beginRootToken({ type: "pgp", key });
    expect(settings).toEqual({ pgpFingerprints: [key.fingerprint] });
    const give = (node: number) =>
      cluster
        .node(node)
        .service.operations.giveRootTokenShare(Buffer.from(nonce.replaceAll("-", ""), "hex"), cluster.share(node - 1));
    await give(1);
    await give(2);
    const { result } = await give(3);
    expect(gpg.decrypt(Buffer.from(result.encodedToken ?? "", "base64"))).toBe(cluster.tokens[0]);
  });
});
