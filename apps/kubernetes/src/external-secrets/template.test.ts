import { generateKeyPairSync } from "node:crypto";
import { nodeClock, nodeEntropy } from "@strongroom/runtime/node";
import { describe, expect, it } from "vitest";
import { applyTemplate, type Piece, Renderer } from "./template.ts";

function rendered(pieces: readonly Partial<Piece>[], values: Record<string, string> = {}): Record<string, string> {
  const complete = pieces.map((piece): Piece => ({ field: "field", part: "data", key: "k", text: "", ...piece }));
  const plan = { template: { mergePolicy: "Replace", data: { k: "" } }, pieces: complete } as const;
  const { data } = applyTemplate(plan, new Map(Object.entries(values)), { clock: nodeClock, entropy: nodeEntropy });
  return Object.fromEntries(data);
}

describe("applyTemplate", () => {
  it("converts YAML and JWK, and filters PEM", () => {
    const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const pem = {
      public: publicKey.export({ type: "spki", format: "pem" }),
      private: privateKey.export({ type: "pkcs8", format: "pem" }),
    };
    const values = { jwk: JSON.stringify(privateKey.export({ format: "jwk" })), both: pem.public + pem.private };
    const pieces = [
      { key: "public", text: "{{ jwkPublicKeyPem .jwk }}" },
      { key: "private", text: "{{ jwkPrivateKeyPem .jwk }}" },
      { key: "filtered", text: '{{ filterPEM "private key" .both }}' },
      { key: undefined, text: '{{ fromYaml "{b: 1, a: x}" | toYaml }}' },
    ];
    expect(rendered(pieces, values)).toEqual({ ...pem, filtered: pem.private, a: "x", b: "1" });
  });

  it("fails for a missing key, and does not quote a template that is itself secret", () => {
    expect(() => rendered([{ text: "{{ .absent }}" }])).toThrow("absent");
    expect(() => rendered([{ text: "{{ .absent }}", isSecret: true }])).toThrow(/^field: [\w ]+ line 1, column \d+$/);
  });

  it("shares one budget among all templates of an object", () => {
    const piece = { text: '{{ repeat 1000000 "a" | len }}' };
    expect(rendered([piece])).toEqual({ k: "1000000" });
    expect(() => rendered(Array.from({ length: 100 }, () => piece))).toThrow("more than");
  });
});

describe("Renderer", () => {
  it("repeats a failure without rendering, until the inputs change", () => {
    const renderer = new Renderer();
    const pieces = [{ field: "field", part: "data", key: "k", text: "{{ .a }}" }] as const;
    const plan = { template: { mergePolicy: "Replace" }, pieces } as const;
    const render = (inputs: string, values: Record<string, string>) =>
      renderer.render(inputs, plan, new Map(Object.entries(values)), { clock: nodeClock, entropy: nodeEntropy });
    expect(() => render("first", {})).toThrow("field");
    expect(() => render("first", { a: "1" })).toThrow("field");
    expect(render("second", { a: "1" }).data.get("k")).toBe("1");
  });
});
