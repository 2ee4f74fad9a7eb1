/** The files on the data volume of a running server that Raft does not replicate. */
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

/** The pod encrypts the key for this process, because API servers and gateways may record the output of programs. */
export async function readRecoveryKey(
  release: Release,
  { pod, file }: Record<"pod" | "file", string>,
): Promise<string> {
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const script = `require("node:crypto").publicEncrypt(given.pem, fs.readFileSync(path.join(cwd, given.file))).toString("hex")`;
  const sealed = await evaluate(release, pod, {
    script,
    given: { file, pem: publicKey.export({ type: "spki", format: "pem" }) },
  });
  return privateDecrypt(privateKey, Buffer.from(sealed as string, "hex"))
    .toString()
    .trim();
}

export async function removeFile(release: Release, { pod, file }: Record<"pod" | "file", string>): Promise<void> {
  await evaluate(release, pod, { script: "fs.rmSync(path.join(cwd, given), { force: true })", given: file });
}

async function evaluate(
  release: Release,
  pod: string,
  { script, given }: { readonly script: string; readonly given: unknown },
): Promise<unknown> {
  const reason = whyNotRunning(await release.pod(pod));
  if (reason !== undefined) throw new SetupError(`${pod} does not run: ${reason}`);
  const program = `const cwd = process.argv[1], given = JSON.parse(process.argv[2]); console.log(JSON.stringify(${script} ?? null));`;
  const command = ["node", "-e", program, VOLUME, JSON.stringify(given)];
  const signal = AbortSignal.timeout(WAIT_LIMIT_MS);
  return json(execute(release.parts.access, release.named(pod), { container: "strongroom", command, signal }));
}
