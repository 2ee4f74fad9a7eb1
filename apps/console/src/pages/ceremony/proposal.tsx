import type { Ceremony } from "@strongroom/workflows/responses";
import type { ReactNode } from "react";
import { Facts } from "../../components/layout.tsx";
import type { Kind } from "./api.ts";

const CONSEQUENCES: Readonly<Record<Kind, string>> = {
  unseal: "The cluster opens and serves its secrets again. Your share stays valid.",
  rekey: "All key shares are replaced by new ones. Your current share then stops working.",
  "generate-root":
    "The person who started this ceremony gets a root token: a login that can read and change everything. Give your share only if you know that person and the reason.",
};

/** Says what a custodian approves by giving a share. */
export function Proposal({
  kind,
  settings = {},
}: {
  readonly kind: Kind;
  readonly settings?: Ceremony["settings"];
}): ReactNode {
  const { secret_shares: shares, secret_threshold: threshold, pgp_fingerprints: fingerprints = [] } = settings;
  const facts = {
    "New shares": shares !== undefined && `${shares}, of which ${threshold} ${threshold === 1 ? "is" : "are"} needed`,
    Valid: shares !== undefined && (settings.require_verification ? "once their custodians confirm them" : "at once"),
    "Shown to": kind === "rekey" && fingerprints.length === 0 && "the custodian who gives the last share",
    "PGP keys": fingerprints.length > 0 && <pre>{fingerprints.join("\n")}</pre>,
    Backup: settings.backup && "The cluster keeps the encrypted shares.",
  };
  return (
    <div className="stack tight">
      <h2>What you approve</h2>
      <p>{CONSEQUENCES[kind]}</p>
      {Object.values(facts).some(Boolean) && <Facts facts={facts} />}
    </div>
  );
}
