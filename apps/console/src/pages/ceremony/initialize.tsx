import type { ReactNode } from "react";
import type { SealStatus } from "../../api/node.ts";
import { Page } from "../../components/layout.tsx";
import { submit } from "./api.ts";
import { keep } from "./kept.ts";
import { type Split, SplitForm } from "./split-form.tsx";

interface Initialized {
  readonly keys_base64: readonly string[];
  readonly recovery_keys_base64?: readonly string[];
  readonly root_token: string;
}

export function Initialize({ status }: { readonly status: SealStatus }): ReactNode {
  const isAuto = status.recovery_seal;
  const run = async ({ shares, threshold, custodians, pgpKeys }: Split): Promise<void> => {
    const body = isAuto
      ? { recovery_shares: shares, recovery_threshold: threshold, recovery_pgp_keys: pgpKeys }
      : { secret_shares: shares, secret_threshold: threshold, pgp_keys: pgpKeys };
    const made = await submit<Initialized>("sys/init", { ...body, custodians });
    keep({
      newShares: {
        shares: made.recovery_keys_base64 ?? made.keys_base64,
        labels: custodians,
        threshold,
        isEncrypted: pgpKeys.length > 0,
        validity: "valid",
        rootToken: made.root_token,
      },
    });
  };
  const purpose = isAuto
    ? "A key service unseals it. The shares are recovery keys, with which custodians approve a new root token or new keys."
    : "Its key is split into shares, so that no single person can open it.";
  return (
    <Page
      title="Initialize the cluster"
      lead={`This makes a new, empty cluster. ${purpose} To add this node to an existing cluster, join it instead.`}
    >
      <SplitForm
        verb="Initialize"
        initial={{ shares: 5, threshold: 3 }}
        command={["operator", "init"]}
        flag={isAuto ? "recovery" : "key"}
        run={run}
      />
    </Page>
  );
}
