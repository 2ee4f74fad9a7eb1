/** The ways in which a role certifies more than it names. */
import type { OpenSetting } from "@strongroom/logical";

const UNLIMITED = { max_ttl: false, not_after: false };

export const OPEN_ROLES: readonly OpenSetting[] = [
  {
    name: "any_address",
    risk: "A PKI role for some names certifies every IP address, such as that of a database.",
    advice:
      "If its clients ask for addresses, patch allowed_ip_sans_cidr with their networks instead. Terraform sends " +
      "allow_ip_sans = true unless the role sets it to false.",
    safer: { here: "It certifies only loopback addresses.", field: "allow_ip_sans=true" },
    when: [{ allow_ip_sans: true, allowed_ip_sans_cidr: false, allow_any_name: false }],
    mends: [{ set: { allow_ip_sans: false } }],
    vault: { patches: true },
  },
  {
    name: "late_not_after",
    risk: "A PKI role lets a request choose any end date with not_after, whatever the mount's maximum is.",
    advice: "Clients that need a later end then need a max_ttl in the role.",
    safer: { here: "The end must be within the maximum.", field: "not_after_bound=permit" },
    when: [{ ...UNLIMITED, not_after_bound: { is: ["permit"] } }],
    mends: [{ set: { not_after_bound: "ttl-limited" } }],
    vault: {
      when: [
        { ...UNLIMITED, not_after_bound: { is: ["permit"] } },
        { ...UNLIMITED, not_after_bound: false },
      ],
      lacksField: true,
    },
  },
];
