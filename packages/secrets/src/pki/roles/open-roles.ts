/** The ways in which a role certifies more than it names. */
import type { OpenSetting } from "@strongroom/logical";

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
];
