/** The `openssl` command, as the independent reader of everything that the engine signs. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { START_MS } from "../../testing/test-mount.ts";

type Files = Readonly<Record<string, string | Uint8Array>>;

/** Runs in a new folder with `files`, and returns both outputs in Latin-1. Arguments are separated by spaces. */
export function openssl(command: string, files: Files = {}): string {
  const cwd = mkdtempSync(join(tmpdir(), "strongroom-openssl-"));
  try {
    for (const [name, contents] of Object.entries(files)) writeFileSync(join(cwd, name), contents);
    const { stdout, stderr, error } = spawnSync("openssl", command.split(" "), { cwd, encoding: "latin1" });
    if (error !== undefined) throw error;
    return stdout + stderr;
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

/** On one line. */
export function certificateText(certificate: string): string {
  return openssl("x509 -in certificate -noout -text -nameopt RFC2253", { certificate }).replaceAll(/\s+/g, " ");
}

/** "OK", or the reason. With `crls`, revocation is checked. */
export function verdict(
  leaf: string,
  trust: { root: string; chain?: readonly string[]; crls?: string; atMs?: number },
): string {
  const { root, chain = [], crls = "", atMs = START_MS } = trust;
  const options = `-attime ${Math.ceil(atMs / 1000) + 1}${crls === "" ? "" : " -crl_check -extended_crl -use_deltas -CRLfile crls"}`;
  const output = openssl(`verify -x509_strict -trusted root -untrusted chain ${options} leaf`, {
    leaf,
    root,
    chain: [...chain, root].join("\n"),
    crls,
  });
  return /(?:^leaf|lookup): (.*)/.exec(output)?.[1] ?? output;
}

/** A CSR with a new key. `options` are those of `openssl req`. */
export function newCsr(options: string, key = "ec -pkeyopt ec_paramgen_curve:P-256"): string {
  return openssl(`req -new -nodes -keyout key -newkey ${key} ${options}`);
}

export function readCrl(crl: string): { number: number; base: number; nextUpdateMs: number; serials: string[] } {
  const text = openssl("crl -in crl -noout -text", { crl });
  if (!text.startsWith("Certificate Revocation List")) throw new Error(text);
  return {
    number: Number(/CRL Number:\s+(\d+)/.exec(text)?.[1]),
    base: Number(/Delta CRL Indicator: critical\s+(\d+)/.exec(text)?.[1]),
    nextUpdateMs: Date.parse(/Next Update: (.*)/.exec(text)?.[1] ?? ""),
    serials: [...text.matchAll(/Serial Number: (\w+)/g)]
      .map(([, hex = ""]) => hex.toLowerCase().replaceAll(/..\B/g, "$&:"))
      .sort(),
  };
}
