import { createPrivateKey, generateKeyPairSync, publicEncrypt, X509Certificate } from "node:crypto";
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

  it("writes the numbers of JSON to YAML as external-secrets does", () => {
    const json = '{"a":12345678,"b":1e21,"c":1.5,"d":1e19,"e":1e20}';
    expect(rendered([{ text: "{{ fromJson .json | toYaml }}" }], { json })).toEqual({
      k: "a: 12345678\nb: 1e+21\nc: 1.5\nd: 10000000000000000000\ne: 1e+20",
    });
  });

  it("keeps the headers of an encrypted key, and decrypts with RSA", () => {
    const { privateKey, publicKey } = generateKeyPairSync("rsa", { modulusLength: 1024 });
    const encrypted = String(
      privateKey.export({ type: "pkcs1", format: "pem", cipher: "aes-128-cbc", passphrase: "p" }),
    );
    const values = {
      both: `${publicKey.export({ type: "spki", format: "pem" })}${encrypted.replaceAll("\n", "\r\n")}`,
      key: String(privateKey.export({ type: "pkcs8", format: "pem" })),
      data: publicEncrypt({ key: publicKey, oaepHash: "sha1" }, Buffer.from("plain")).toString("base64"),
    };
    const decrypt = (hash: string) => ({
      key: "plain",
      text: `{{ rsaDecrypt "RSA-OAEP" "${hash}" (b64dec .data) .key }}`,
    });
    expect(rendered([{ text: '{{ filterPEM "rsa private key" .both }}' }, decrypt("SHA1")], values)).toEqual({
      k: encrypted,
      plain: "plain",
    });
    expect(() => rendered([decrypt("SHA256")], values)).toThrow("not encrypted for this RSA key and hash");
  });

  it("issues certificates, and lists their names by kind", () => {
    const text = `{{ $ca := genCAWithKey "CA" 2 (genPrivateKey "ecdsa") }}
      {{- $ca = buildCustomCert (b64enc $ca.Cert) (b64enc $ca.Key) }}
      {{- $leaf := genSignedCert "web" (list "::1" "10.0.0.1") (list "web.test") 1 $ca }}
      {{- dict "ca" $ca.Cert "cert" $leaf.Cert "key" $leaf.Key "names" (certSANs $leaf.Cert | join " ") | toYaml }}`;
    const { ca = "", cert = "", key = "", names } = rendered([{ key: undefined, text }]);
    const [issuer, leaf] = [new X509Certificate(ca), new X509Certificate(cert)];
    expect([issuer.ca, leaf.ca, leaf.checkIssued(issuer), leaf.verify(issuer.publicKey)]).toEqual([
      true,
      false,
      true,
      true,
    ]);
    expect([leaf.checkPrivateKey(createPrivateKey(key)), names]).toEqual([true, "web.test ::1 10.0.0.1"]);
    expect(leaf.validToDate.getTime() - leaf.validFromDate.getTime()).toBe(86_400_000);
    const own = rendered([{ text: '{{ (genSelfSignedCertWithKey "a" nil nil 1 (genPrivateKey "ed25519")).Cert }}' }]);
    expect(new X509Certificate(own["k"] ?? "").issuer).toBe("CN=a");
  });

  it("charges for a new RSA key before it makes one", () => {
    const text = '{{ range until 9 }}{{ shuffle (repeat 12000 "a") | len }}{{ end }}{{ genPrivateKey "rsa" }}';
    expect(() => rendered([{ text }])).toThrow("more than");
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
