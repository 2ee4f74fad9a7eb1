// Private keys, as files of their own and pasted into other files. node:crypto makes new ones on each run.

import { generateKeyPairSync } from "node:crypto";
import { base64Of, type LeakSample, type SampleValues } from "./sample-values.ts";

const wrap = (bytes: Buffer, width: number): string[] => {
  const text = bytes.toString("base64");
  return Array.from({ length: Math.ceil(text.length / width) }, (_, line) =>
    text.slice(line * width, (line + 1) * width),
  );
};
const armor = (label: string, lines: string[]): string =>
  `-----BEGIN ${label}-----\n${lines.join("\n")}\n-----END ${label}-----\n`;
const eachLine = (pem: string, write: (line: string) => string): string =>
  pem.trimEnd().split("\n").map(write).join("\n");

export function keySamples(r: SampleValues): LeakSample[] {
  const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;
  const ec = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
  const pkcs1 = rsa.export({ type: "pkcs1", format: "pem" }).toString();
  const pkcs8 = rsa.export({ type: "pkcs8", format: "pem" }).toString();
  const sec1 = ec.export({ type: "sec1", format: "pem" }).toString();
  const ed25519 = generateKeyPairSync("ed25519").privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  const sshHead = Buffer.from(
    "openssh-key-v1\0\0\0\0\x04none\0\0\0\x04none\0\0\0\0\0\0\0\x01\0\0\0\x33\0\0\0\x0bssh-ed25519",
  );
  const openSsh = armor("OPENSSH PRIVATE KEY", wrap(Buffer.concat([sshHead, r.bytes(190)]), 70));
  const pgp = armor("PGP PRIVATE KEY BLOCK", [
    "",
    ...wrap(Buffer.concat([Buffer.of(0x95, 3, 0x98, 4), r.bytes(900)]), 64),
    `=${r.base64(3)}`,
  ]);
  const putty = [
    "PuTTY-User-Key-File-3: ssh-ed25519\nEncryption: none\nComment: deploy\nPublic-Lines: 2",
    ...wrap(r.bytes(51), 64),
    `Private-Lines: 1\n${r.base64(36)}\nPrivate-MAC: ${r.hex(64)}\n`,
  ];
  const rows: (readonly [string, string, string | Uint8Array])[] = [
    ["rsa-key", "server.key", pkcs1],
    ["pkcs8-key-crlf", "tls.pem", pkcs8.replaceAll("\n", "\r\n")],
    ["ec-key", "signing.pem", sec1],
    ["ed25519-key", "jwt.pem", ed25519],
    ["openssh-key", "id_ed25519", openSsh],
    ["pgp-key", "release.asc", pgp],
    ["putty-key", "deploy.ppk", putty.join("\n")],
    ["der-key", "key.der", rsa.export({ type: "pkcs8", format: "der" })],
    ["jwk", "jwks.json", JSON.stringify({ keys: [ec.export({ format: "jwk" })] }, null, 2)],
    [
      "service-account",
      "account.json",
      JSON.stringify({ type: "service_account", project_id: "shop", private_key: pkcs8 }, null, 2),
    ],
    ["key-in-yaml", "values.yaml", `tls:\n  key: |\n${eachLine(pkcs1, (line) => `    ${line}`)}\n`],
    ["key-in-env", ".env", `SIGNING_KEY="${sec1.replaceAll("\n", "\\n")}"\n`],
    ["key-on-one-line", "variables.txt", `DEPLOY=${openSsh.replaceAll("\n", " ")}\n`],
    ["key-in-java", "Signer.java", `String pem =\n${eachLine(pkcs8, (line) => `    "${line}\\n" +`)}\n    "";\n`],
    ["key-in-comment", "rotate.py", `${eachLine(sec1, (line) => `# ${line}`)}\n`],
    ["key-in-log", "job.log", `${eachLine(openSsh, (line) => `2026-03-04T10:15:02.118Z ${line}`)}\n`],
    ["key-in-xml", "credentials.xml", `<privateKey>${pkcs1.replaceAll("\n", "&#10;")}</privateKey>\n`],
    [
      "key-in-state",
      "terraform.tfstate",
      JSON.stringify({ outputs: { bastion: { value: JSON.stringify({ pem: pkcs1 }) } } }),
    ],
    [
      "key-in-secret",
      "tls.yaml",
      `apiVersion: v1\nkind: Secret\ntype: kubernetes.io/tls\ndata:\n  tls.key: ${base64Of(pkcs8)}\n`,
    ],
    ["key-in-kubeconfig", "config", `users:\n- name: admin\n  user:\n    client-key-data: ${base64Of(sec1)}\n`],
    ["wireguard-key", "wg0.conf", `[Interface]\nAddress = 10.8.0.2/24\nPrivateKey = ${r.base64(32)}\n`],
  ];
  return rows.map(([kind, file, content]) => ({ kind, file, content }));
}
