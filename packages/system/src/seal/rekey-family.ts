/**
 * The families of paths for rekeys. Vault's `sys/rekey/` and OpenBao's `sys/rotate/root/` replace the shares that unseal
 * a cluster; the other two replace the recovery keys of a cluster that key services unseal.
 */

import type { SealGate } from "@strongroom/core/node";
import type { ReplyForm } from "@strongroom/core/request";
import { invalid } from "@strongroom/logical";

export interface RekeyFamily {
  readonly prefix: string;
  readonly backup: string;
  readonly reply: ReplyForm;
  readonly target: "unseal" | "recovery";
  /** True for Vault's paths, which a listener can serve without a token, as in OpenBao. */
  readonly listenerMayOpen: boolean;
}

/** The first family for each kind of share. The others share its gates. */
export const FIRST_PREFIX = { unseal: "rekey", recovery: "rekey-recovery-key" } as const;

export const REKEY_FAMILIES: readonly RekeyFamily[] = [
  { prefix: "rekey", backup: "rekey/backup", reply: "plain", target: "unseal", listenerMayOpen: true },
  { prefix: "rotate/root", backup: "rotate/root/backup", reply: "envelope", target: "unseal", listenerMayOpen: false },
  {
    prefix: "rekey-recovery-key",
    backup: "rekey/recovery-key-backup",
    reply: "plain",
    target: "recovery",
    listenerMayOpen: true,
  },
  {
    prefix: "rotate/recovery",
    backup: "rotate/recovery/backup",
    reply: "envelope",
    target: "recovery",
    listenerMayOpen: false,
  },
];

/** Throws `LogicalError` if the cluster has no shares of this kind. */
export async function checkTarget(seal: SealGate, { target }: RekeyFamily): Promise<void> {
  const { recoverySeal } = await seal.status();
  if ((target === "recovery") === recoverySeal) return;
  throw invalid(
    target === "recovery"
      ? "recovery rekeying not supported: this cluster is unsealed with key shares; use sys/rekey"
      : "this cluster is unsealed by key services; use sys/rekey-recovery-key to replace its recovery keys",
  );
}
