/** Scans of contents in memory, and generated values, so that no test has a credential in its text. */
import { createHash } from "node:crypto";
import { StoredValues } from "../search/stored-values.ts";
import { Scan } from "../sources/scan.ts";

const ALPHANUMERIC = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
const CHUNK_BYTES = 65_537;

export const SEED: number = Number(process.env["STRONGROOM_SEED"] ?? 20_300_101);

/** Returns the same random text for the same length and alphabet. */
export function generated(length: number, alphabet: string = ALPHANUMERIC): string {
  const bytes = createHash("shake256", { outputLength: length }).update(`${length} ${alphabet}`).digest();
  return Array.from(bytes, (byte) => alphabet[byte % alphabet.length]).join("");
}

export function base64(content: string | Buffer): string {
  return Buffer.from(content).toString("base64");
}

/** Scans a file while `data` is the secret `secret/app`. */
export async function scanned(content: string | Buffer, data?: object, file = "f"): Promise<Scan> {
  const values = new StoredValues();
  values.add({ path: "secret/app", version: 1, current: true }, data);
  const scan = new Scan({ values });
  const bytes = Buffer.from(content);
  const chunks = Array.from({ length: Math.ceil(bytes.length / CHUNK_BYTES) }, (_, i) =>
    bytes.subarray(i * CHUNK_BYTES, (i + 1) * CHUNK_BYTES),
  );
  await scan.add({ file, portable: file }, chunks);
  return scan;
}

/** Returns each finding as its place with its key or rule, followed by the reasons of omissions. */
export async function found(content: string | Buffer, data?: object, name = "f"): Promise<string[]> {
  const { findings, omissions } = await scanned(content, data, name);
  return [
    ...findings.map(({ file, line, rule, secret }) => `${file}:${line} ${secret?.key ?? rule}`),
    ...omissions.map(({ file, reason }) => `${file}: ${reason}`),
  ];
}
