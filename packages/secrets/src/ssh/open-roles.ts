/** The ways in which a role signs for more than it names. */
import type { Match, OpenSetting } from "@strongroom/logical";

const HOURS = 8;

/** A short `max_ttl` limits the certificates anyway. */
function withoutShortLimit(match: Match): readonly Match[] {
  return [
    { ...match, max_ttl: false },
    { ...match, max_ttl: { above: HOURS * 3600 } },
  ];
}

export const OPEN_ROLES: readonly OpenSetting[] = [
  {
    name: "long_user_certificates",
    risk: "An SSH role signs for users as long as the mount's leases last, by default 32 days, and nothing can revoke that.",
    advice: "Jobs that sign less often must then ask for a longer ttl.",
    safer: { here: `Without a ttl, it signs for ${HOURS} hours.`, field: "use_mount_ttl=true" },
    when: withoutShortLimit({ use_mount_ttl: true }),
    mends: [{ set: { ttl: `${HOURS}h` } }],
    vault: { when: withoutShortLimit({ key_type: { is: ["ca"] }, allow_user_certificates: true, ttl: false }) },
  },
  {
    name: "replaceable_options",
    risk: "A request to an SSH role drops its critical options, such as a forced command, by sending any other.",
    advice: "Requests can then send no critical options. In place of none, name those that they need.",
    safer: { here: "A request adds its options to the role's.", field: "allowed_critical_options=NAME" },
    when: [],
    mends: [{ set: { allowed_critical_options: "none" } }],
    vault: { when: [{ default_critical_options: true, allowed_critical_options: false }] },
  },
];
