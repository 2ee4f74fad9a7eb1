/** The functions for PKCS #12, against OpenSSL. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { issue, temporaryDirectory } from "@strongroom/network/testing";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { StringMap, TemplateError, textOf } from "@strongroom/template";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { newBudget } from "./limits.ts";
import { compile } from "./template.ts";

const root = issue("root");
const leaf = issue("leaf", { issuer: root });

function render(text: string, file: Uint8Array = new Uint8Array()): string {
  const values = { file: textOf(file), chain: leaf.cert + root.cert, key: leaf.key };
  const tools = { budget: newBudget(), world: { clock: nodeClock, entropy: nodeEntropy } };
  return compile("test", text, tools)(new StringMap(Object.entries(values)));
}

function openssl(options: string, content: string | Uint8Array): Buffer {
  const file = join(temporaryDirectory(), "in");
  writeFileSync(file, content);
  return execFileSync("openssl", ["pkcs12", "-in", file, ...options.split(" ")], { stdio: "pipe" });
}

const exported = (options: string) => openssl(`-export ${options}`, leaf.key + root.cert + leaf.cert);

describe("PKCS #12", () => {
  it.each([
    ["pw", ""],
    ["", ""],
    ["pw", " -keypbe PBE-SHA1-3DES -certpbe PBE-SHA1-3DES"],
    ["pw", " -keypbe NONE -certpbe AES-128-CBC"],
  ])("is read with the password %j and the options %j", (password, options) => {
    const text = `{{ pkcs12keyPass "${password}" .file }}{{ pkcs12certPass "${password}" .file }}`;
    expect(render(text, exported(`-passout pass:${password}${options}`))).toBe(leaf.key + leaf.cert + root.cert);
  });

  it.each([
    ['fullPemToPkcs12Pass .chain .key "pw"', "pw", [leaf.cert, root.cert, leaf.key]],
    ["pemToPkcs12 .chain .key", "", [leaf.cert, leaf.key]],
    ['pemTruststoreToPKCS12Pass .chain "pw"', "pw", [leaf.cert, root.cert]],
  ])("is written by %s", (call, password, blocks) => {
    const dump = openssl(`-nodes -passin pass:${password}`, Buffer.from(render(`{{ ${call} }}`), "base64"));
    expect(dump.toString().match(/-----BEGIN [A-Z ]+-----\n[^-]+-----END [A-Z ]+-----\n/g)).toEqual(blocks);
  });

  it("is refused with a wrong password, and gives only errors of templates when it is damaged", () => {
    const file = exported("-passout pass: -iter 1");
    expect(() => render('{{ pkcs12keyPass "x" .file }}', file)).toThrow("the password is wrong");
    fc.assert(
      fc.property(fc.nat(file.length - 1), fc.nat(255), (at, byte) => {
        try {
          render("{{ pkcs12key .file }}{{ pkcs12cert .file }}", Buffer.from(file).fill(byte, at, at + 1));
        } catch (error) {
          expect(error).toBeInstanceOf(TemplateError);
        }
      }),
    );
  });
});
