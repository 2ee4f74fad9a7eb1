/** What the user can do about a failed request. */

/** Names the settings of a connection as a command takes them. */
export interface Advice {
  /** Completes "Set the address with". */
  readonly address: string;
  /** Completes "Give its CA with". */
  readonly ca: string;
  /** Follows a refusal with status 403. */
  readonly token: string;
  /** Follows the refusal by a gate, for a command that cannot ask for an approval. */
  readonly gate?: string;
}

/** The advice for the server at `-address`. */
export const DEFAULT_ADVICE: Advice = {
  address: "-address or VAULT_ADDR",
  ca: "-ca-cert or -ca-fingerprint (VAULT_CACERT, STRONGROOM_CA_FINGERPRINT)",
  token: "Is the right token in VAULT_TOKEN or ~/.vault-token? Try: strongroom token lookup",
};

/** Returns the next step after an error response, if there is a usual one. */
export function hintFor(
  status: number,
  { code, subcode }: { readonly code: string; readonly subcode?: string | undefined },
  advice: Advice,
): string | undefined {
  if (subcode === "approval_required")
    return advice.gate ?? "Ask for it with -approval-reason=TEXT. Add -approval-wait to wait for it.";
  if (status === 501) return "Initialize the cluster with: strongroom operator init";
  if (status === 403) return advice.token;
  if (code === "namespace_sealed") return "Unseal it from its parent namespace with: strongroom namespace unseal NAME";
  return code === "sealed" ? "Unseal it with: strongroom operator unseal" : undefined;
}
