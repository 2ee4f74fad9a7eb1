/** The files of a running server that Raft does not replicate. */
import { generateKeyPairSync, privateDecrypt } from "node:crypto";
import { json } from "node:stream/consumers";
import { WAIT_LIMIT_MS } from "@strongroom/network";
import { SetupError } from "../cluster/errors.ts";
import { VOLUME } from "./offline-pod.ts";
import { execute } from "./pod-streams.ts";
import type { Release } from "./release.ts";
import { whyNotRunning } from "./workloads.ts";

/** Paths below the volume. */
export type OwnFiles = Readonly<Record<"recoveryKeys" | "backups" | "earlierNodes" | "audit", readonly string[]>>;

const PATTERNS: OwnFiles = {
  recoveryKeys: ["data*/recovery-key", "data*/*/recovery-key"],
  backups: ["backups/**/*.snap"],
  earlierNodes: ["data.old-*", "data/before-recovery-*"],
  audit: ["data/audit/*"],
};

/** Throws if the pod cannot be looked into. */
export async function ownFilesOf(release: Release, pod: string): Promise<OwnFiles> {
  const script = "Object.fromEntries(Object.entries(given).map(([kind, all]) => [kind, fs.globSync(all, { cwd })]))";
  return (await evaluate(release, pod, { script, given: PATTERNS })) as OwnFiles;
}

export async function readRecoveryKey(release: Release, place: Record<"pod" | "file", string>): Promise<string> {
  return (await readPrivately(release, { ...place, folder: VOLUME })).trim();
}

/** The pod encrypts the text for this process, because API servers and gateways may record the output of programs. */
export async function readPrivately(
  release: Release,
  { pod, folder, file }: Record<"pod" | "folder" | "file", string>,
): Promise<string> {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  // RSA-OAEP takes at most 214 bytes with this key.
  const script = `(fs.readFileSync(path.join(cwd, given.file), "ascii").match(/.{1,200}/gs) ?? [])
    .map((part) => require("node:crypto").publicEncrypt(given.pem, part).toString("hex"))`;
  const given = { file, pem: publicKey.export({ type: "spki", format: "pem" }) };
  const parts = (await evaluate(release, pod, { script, given, folder })) as readonly string[];
  return parts.map((part) => privateDecrypt(privateKey, Buffer.from(part, "hex")).toString()).join("");
}

export async function removeFile(release: Release, { pod, file }: Record<"pod" | "file", string>): Promise<void> {
  await evaluate(release, pod, { script: "fs.rmSync(path.join(cwd, given), { force: true })", given: file });
}

async function evaluate(
  release: Release,
  pod: string,
  { script, given, folder = VOLUME }: { readonly script: string; readonly given: unknown; readonly folder?: string },
): Promise<unknown> {
  const reason = whyNotRunning(await release.pod(pod));
  if (reason !== undefined) throw new SetupError(`${pod} does not run: ${reason}`);
  const program = `const cwd = process.argv[1], given = JSON.parse(process.argv[2]); console.log(JSON.stringify(${script} ?? null));`;
  const command = ["node", "-e", program, folder, JSON.stringify(given)];
  const signal = AbortSignal.timeout(WAIT_LIMIT_MS);
  return json(execute(release.parts.access, release.named(pod), { container: "strongroom", command, signal }));
}
