/** The ways in which a role gives more than it names. */
import type { OpenSetting } from "@strongroom/logical";

export const OPEN_ROLES: readonly OpenSetting[] = [
  {
    name: "long_account_tokens",
    risk: "A Kubernetes role issues tokens of an existing account for as long as the mount's leases last, and nothing can revoke them.",
    advice: "Jobs that keep a token for longer must then ask for a ttl.",
    safer: { here: "Without a TTL, such a token lasts 8 hours.", field: "use_mount_ttl=true" },
    when: [{ use_mount_ttl: true, token_max_ttl: false }],
    mends: [{ set: { token_default_ttl: "8h" } }],
    vault: { when: [{ service_account_name: true, token_default_ttl: false, token_max_ttl: false }] },
  },
];
