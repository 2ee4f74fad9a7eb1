import { createPrivateKey } from "node:crypto";
import { createSecureContext } from "node:tls";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { StringMap } from "@strongroom/template";
import { describe, expect, it } from "vitest";
import { createIdentity } from "../cluster/identity.ts";
import { newBudget } from "./limits.ts";
import { compile } from "./template.ts";

const validity = { notBeforeMs: 0, notAfterMs: 1e13 };
const ROOT = createIdentity({ title: "Root", validity }, nodeEntropy);
const OTHER = createIdentity({ title: "Other", validity }, nodeEntropy);
const LEAF = createIdentity(
  { title: "Leaf", hosts: ["10.0.0.1", "a.test", "fd00::1"], validity, issuer: ROOT },
  nodeEntropy,
);
const VALUES = { leaf: LEAF.cert, key: LEAF.key, chain: LEAF.cert + ROOT.cert, root: ROOT.cert, other: OTHER.cert };

function render(pipeline: string): string {
  const tools = { budget: newBudget(), world: { clock: nodeClock, entropy: nodeEntropy } };
  return compile("test", `{{ ${pipeline} }}`, tools)(new StringMap(Object.entries(VALUES)));
}

describe("the functions for certificates", () => {
  it("write PKCS #12 that Node's TLS opens with its password", () => {
    const pfx = Buffer.from(render('fullPemToPkcs12Pass .chain .key "pä"'), "base64");
    expect(() => createSecureContext({ pfx, passphrase: "pä" })).not.toThrow();
    expect(() => createSecureContext({ pfx, passphrase: "other" })).toThrow("mac verify failure");
  });

  it.each([
    [
      'pemToPkcs12Pass .chain .key "p" | b64dec | pkcs12keyPass "p"',
      createPrivateKey(LEAF.key).export({ type: "pkcs8", format: "pem" }),
    ],
    ["pemToPkcs12 .chain .key | b64dec | pkcs12cert", LEAF.cert],
    ["pemTruststoreToPKCS12 (print .root .key .leaf) | b64dec | pkcs12cert", VALUES.chain],
    ['filterCertChain "leaf" (print .root .leaf)', LEAF.cert],
    ['filterCertChain "root" .chain', ROOT.cert],
    ['filterCertChain "intermediate" .chain', ""],
    ["certSANs .leaf", "[a.test 10.0.0.1 fd00::1]"],
    ['rsaDecrypt "None" "" "plain" ""', "plain"],
  ])("render %s", (pipeline, text) => {
    expect(render(pipeline)).toBe(text);
  });

  it.each([
    ['pemToPkcs12Pass .chain .key "p" | b64dec | pkcs12key', "the password is wrong"],
    ["pemTruststoreToPKCS12 .root | b64dec | pkcs12key", "has no key"],
    ["pkcs12cert .leaf", "is not PKCS #12"],
    ["pemToPkcs12 .key .key", "has no certificate"],
    ["pemToPkcs12 .leaf .leaf", "a private key"],
    ['filterCertChain "all" .chain', "give leaf, intermediate or root"],
    ['filterCertChain "leaf" (print .leaf .other)', "do not form one chain"],
    ['filterCertChain "leaf" (repeat 33 .root)', "over 32 certificates"],
    ['filterPEM "certificate" "text"', "is not PEM"],
    ['rsaDecrypt "RSA" "" "" .key', "must be RSA-OAEP or None"],
  ])("refuse %s", (pipeline, message) => {
    expect(() => render(pipeline)).toThrow(message);
  });
});
