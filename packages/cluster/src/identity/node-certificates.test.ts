import { createPrivateKey, X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeEntropy } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { makeHttpsCa, signServerCertificate } from "./certificates.ts";
import { createServerCertificates } from "./certificates-files.ts";
import {
  adoptCertificate,
  certificateSource,
  lastingHttpsCa,
  listenerPublicKey,
  needsCertificate,
  ownHttpsCa,
  readNodeCertificate,
} from "./node-certificates.ts";

const DAY_MS = 86_400_000;
const HOSTS = ["a.example"];

let directory: string;
let world: { readonly clock: VirtualTime; readonly entropy: typeof nodeEntropy };

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-https-"));
  world = { clock: new VirtualTime(), entropy: nodeEntropy };
});
afterEach(() => rmSync(directory, { recursive: true }));

const read = (hosts = HOSTS) => readNodeCertificate({ directory, hosts }, world);

/** Certifies the node's key with a new CA, as another member does. */
function certify(hosts = HOSTS) {
  const nowMs = world.clock.wallMs();
  const ca = makeHttpsCa({ entropy: nodeEntropy, nowMs });
  const publicKeySpki = listenerPublicKey(directory);
  return { ca, certPem: signServerCertificate({ hosts, publicKeySpki, nowMs, entropy: nodeEntropy, ca }) };
}

describe("the certificate of a new node", () => {
  it("comes from a CA of its own, until the cluster certifies its key", () => {
    const founding = read();
    expect([certificateSource(directory), read()]).toEqual(["founding", founding]);
    expect(ownHttpsCa(directory)?.caPem).toBe(founding.caPem);
    const { ca, certPem } = certify();
    adoptCertificate(directory, { certPem, caPem: ca.caPem });
    expect(certificateSource(directory)).toBe("cluster");
    expect(ownHttpsCa(directory)).toBeUndefined();
    expect(read()).toMatchObject({ certPem, keyPem: founding.keyPem, caPem: ca.caPem });
  });

  it("has no CA to tell clients about until the replacement is complete", () => {
    const lasting = () => lastingHttpsCa(directory, world.clock.wallMs());
    const founding = read();
    expect(lasting()).toBeUndefined();
    const { ca, certPem } = certify();
    // All but the CA's certificate is written.
    adoptCertificate(directory, { certPem, caPem: founding.caPem });
    expect(lasting()).toBeUndefined();
    adoptCertificate(directory, { certPem, caPem: ca.caPem });
    expect(lasting()).toBe(ca.caPem);
  });

  it("fits its key after a crash between any two steps of the replacement", () => {
    const founding = read();
    const caKey = readFileSync(join(directory, "https-ca.founding.key"));
    const { ca, certPem } = certify();
    adoptCertificate(directory, { certPem, caPem: ca.caPem });
    // The certificate was written, the rest was not: the node signs for itself again, and asks again.
    writeFileSync(join(directory, "https-ca.founding.key"), caKey);
    writeFileSync(join(directory, "https-ca.crt"), founding.caPem);
    const again = read();
    expect(certificateSource(directory)).toBe("founding");
    expect(new X509Certificate(again.certPem).checkPrivateKey(createPrivateKey(again.keyPem))).toBe(true);
    // All but the CA's certificate was written.
    adoptCertificate(directory, { certPem: certify().certPem, caPem: founding.caPem });
    expect(needsCertificate({ directory, hosts: HOSTS }, world.clock.wallMs())).toBe(true);
    const last = read();
    expect(new X509Certificate(last.certPem).checkPrivateKey(createPrivateKey(last.keyPem))).toBe(true);
  });

  it("must be renewed in its last month, and for new names", () => {
    read();
    const { ca, certPem } = certify();
    adoptCertificate(directory, { certPem, caPem: ca.caPem });
    const needs = (hosts: readonly string[]) => needsCertificate({ directory, hosts }, world.clock.wallMs());
    expect([needs(HOSTS), needs(["b.example"])]).toEqual([false, true]);
    world.clock.advance(59 * DAY_MS);
    expect(needs(HOSTS)).toBe(false);
    world.clock.advance(2 * DAY_MS);
    expect(needs(HOSTS)).toBe(true);
  });
});

it("a node from before the cluster's CA keeps its own, and renews under it", () => {
  const old = createServerCertificates({ directory, hosts: HOSTS, ...world });
  expect([certificateSource(directory), read()]).toMatchObject(["own", { certPem: old.certPem, caPem: old.caPem }]);
  world.clock.advance(80 * DAY_MS);
  const renewed = read();
  expect(renewed.caPem).toBe(old.caPem);
  expect(renewed.certPem).not.toBe(old.certPem);
});
