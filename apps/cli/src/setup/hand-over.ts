/** Shows the shares of a new cluster, once, and waits until the operator says that the custodians have them. */
import { present } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import type { Terminal } from "../input/terminal.ts";
import type { SetupPlan } from "./plan.ts";

type Plan = Pick<SetupPlan, "threshold" | "custodians" | "pgpKeys" | "isConfirmed">;

const QUESTION = 'Type "yes" when each custodian has a share: ';
const QUESTIONS_MAX = 3;

/** Throws `LocalError` if the shares could not be handed over on this terminal. */
export function checkHandOver(terminal: Terminal, { pgpKeys, isConfirmed }: Plan): void {
  if (terminal.outputIsFile === true && pgpKeys.length === 0) {
    throw new LocalError(
      "Standard output is a file, so the key shares would be written to a disk in clear. Encrypt them with -pgp-keys, or show them on a terminal.",
    );
  }
  if (!isConfirmed && terminal.ask === undefined) {
    throw new LocalError(
      "Standard input is not a terminal, so this command cannot ask whether the custodians have their shares. Give -yes to count them as handed over once they are printed.",
    );
  }
}

/** A script may need a short-lived credential in a file, so that is not refused. */
export function warnOfFile(terminal: Terminal, credential: string): void {
  if (terminal.outputIsFile === true)
    terminal.error(
      `Warning: standard output is a file, and gets ${credential}. Guard it like the shares, and delete it after use.\n`,
    );
}

/** `shares` are in base64. Throws `LocalError` unless the operator confirms. */
export async function handOver(
  terminal: Terminal,
  plan: Plan,
  { shares, areRecoveryKeys }: { readonly shares: readonly string[]; readonly areRecoveryKeys: boolean },
): Promise<void> {
  const { threshold, custodians, pgpKeys } = plan;
  const lines = (await shownShares(shares, plan)).map((share, index) => {
    const custodian = custodians[index] === undefined ? "" : ` (${custodians[index]})`;
    return `${areRecoveryKeys ? "Recovery" : "Unseal"} Key ${index + 1}${custodian}: ${share}`;
  });
  const use = areRecoveryKeys
    ? `Any ${threshold} of these keys authorize a new root token or another seal.`
    : `Any ${threshold} of these shares unseal the cluster. With fewer, its data and its backups can never be read again.`;
  const care =
    pgpKeys.length > 0
      ? "Each is encrypted to its custodian, who reads it with: base64 -d | gpg -d"
      : "Give each to a different person over a private channel.";
  await terminal.outBytes(Buffer.from(`\n${lines.join("\n")}\n\n${use}\nThey are shown only now. ${care}\n\n`));
  if (plan.isConfirmed) return;
  for (let questions = 0; questions < QUESTIONS_MAX; questions++) {
    if ((await terminal.ask?.(QUESTION))?.trim().toLowerCase() === "yes") return;
  }
  throw new LocalError("The shares were not handed over. Discard them: the next run begins again, with new ones.");
}

/** The node could encrypt the shares too, but then a custodian would have to paste one for the first unseal. */
async function shownShares(shares: readonly string[], { pgpKeys }: Plan): Promise<readonly string[]> {
  if (pgpKeys.length === 0) return shares;
  const { encryptToPgpKey } = await import("@strongroom/seal");
  return Promise.all(
    shares.map(async (share, index) => {
      const { bytes } = present(pgpKeys[index], "each share has a key");
      const hex = Buffer.from(Buffer.from(share, "base64").toString("hex"));
      return Buffer.from(await encryptToPgpKey(bytes, hex)).toString("base64");
    }),
  );
}
