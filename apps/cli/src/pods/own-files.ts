/** What exists on one claim only, and is lost with it. */
import { ownFilesOf, type Release, readRecoveryKey, removeFile } from "@strongroom/kubernetes/release";
import { asError } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Terminal } from "../input/terminal.ts";
import type { Plan } from "./plan.ts";

/** Returns the part of a plan that deletes the data claims of these pods. Throws `LocalError` if one has a recovery key. */
export async function lossOf(
  release: Release,
  pods: readonly string[],
): Promise<Required<Pick<Plan, "notice" | "needsConsent">>> {
  const lines: string[] = [];
  let needsConsent = false;
  // Each member has a copy of the backups.
  const losesAll = (await release.claims()).keys().every((pod) => pods.includes(pod));
  for (const pod of pods) {
    const files = await ownFilesOf(release, pod).catch(asError);
    if (files instanceof Error) {
      const mayHaveKey = await awaitsCollection(release, pod);
      needsConsent ||= mayHaveKey;
      const key = mayHaveKey ? "THE ONLY RECOVERY KEY, " : "";
      lines.push(
        `The claim of ${pod} was not seen (${files.message}). It may have ${key}backups and audit records that no other has.`,
      );
      continue;
    }
    if (files.recoveryKeys.length > 0)
      throw new LocalError(
        `The claim of ${pod} has the only recovery key. Collect it first: ${release.command("recovery-key")}`,
      );
    const own = [
      losesAll && files.backups.length > 0 && `its backups (${files.backups.length})`,
      files.audit.length > 0 && "the node's audit records",
      files.earlierNodes.length > 0 && `the state before a recovery (${files.earlierNodes.join(", ")})`,
    ].filter(Boolean);
    if (own.length > 0) lines.push(`Only the claim of ${pod} has: ${own.join("; ")}.`);
  }
  return { notice: lines.join("\n"), needsConsent };
}

/** Prints each recovery key, and deletes its file once the operator has it. Returns true if no pod is left with one. */
export async function handOverKeys(
  terminal: Terminal,
  release: Release,
  { yes }: { readonly yes: boolean },
): Promise<boolean> {
  const doubts: string[] = [];
  for (const pod of (await release.claims()).keys()) {
    const files = await ownFilesOf(release, pod).catch((error: unknown) => {
      doubts.push(`The claim of ${pod} was not seen: ${asError(error).message}\n`);
    });
    for (const file of files?.recoveryKeys ?? []) {
      const key = await readRecoveryKey(release, { pod, file });
      await terminal.outBytes(
        Buffer.from(
          `Recovery Key: ${key}\n\nThis key, from ${file} of ${pod}, authorizes a new root token or another seal.\n`,
        ),
      );
      if (yes || (await terminal.ask?.('Type "yes" when it is in a safe place: '))?.trim() === "yes") {
        await release.setNotes({ "key-collected": (await release.claim(pod))?.metadata.uid ?? null });
        await removeFile(release, { pod, file });
      } else doubts.push(`The file stays in ${pod}. Once the key is safe, run the command again with -yes.\n`);
    }
  }
  terminal.out(doubts.join("") || "No recovery key is left on a claim.\n");
  return doubts.length === 0;
}

/** Only pod 0 founds a cluster. */
async function awaitsCollection(release: Release, pod: string): Promise<boolean> {
  if (release.ordinalOf(pod) !== 0 || !/\binitialize[ \t]/.test((await release.podConfig()) ?? "")) return false;
  return (await release.note("key-collected")) !== (await release.claim(pod))?.metadata.uid;
}
