/** `creds/:role`: a one-time password for a host. */

import { commaSeparated, definePath, type PathDefinition, refused } from "@strongroom/logical";
import { randomUuid } from "@strongroom/runtime";
import { sha256Hex } from "@strongroom/runtime/node";
import { ROLE } from "./certificate-request.ts";
import { checkAddress, servesAddress } from "./host-address.ts";
import { type LeasedOtp, writeOtp } from "./otp-row.ts";
import { type OtpRole, portOf, requireRole } from "./role-row.ts";

export const pathCreds: PathDefinition = definePath({
  pattern: "creds/:role",
  leased: true,
  effect: "credential",
  returnsSecrets: ["key"],
  fields: {
    role: ROLE,
    ip: { type: "string", meaning: "address", description: "The address of the host.", default: "" },
    username: { type: "string", description: "The user on the host (default: the role's).", default: "" },
  },
  operations: {
    update: {
      summary: "Issue a one-time password.",
      handler({ storage, entropy }, _request, given) {
        const name = given.get("role") ?? "";
        const role = requireRole(storage, name, "otp");
        const ip = checkAddress(given.get("ip"));
        const username = userOf(role, given.get("username"));
        if (!servesAddress(storage, name, role, ip)) throw refused("Error validating IP: IP does not belong to role");
        const key = randomUuid(entropy);
        const hash = sha256Hex(key);
        writeOtp(storage, hash, { ip, username, role_name: name });
        return {
          kind: "data",
          data: { ip, key, key_type: "otp", port: portOf(role), username },
          lease: { ttlSeconds: 0, maxTtlSeconds: 0, renewable: false, internal: { otp: hash } satisfies LeasedOtp },
        };
      },
    },
  },
  synopsis: "Issues a one-time password for a host.",
  description: "The host redeems it at verify/ when the user logs in. It ends with its lease.",
});

function userOf(role: OtpRole, given: string): string {
  if (given === "" || given === role.default_user) return role.default_user;
  const allowed = commaSeparated(role.allowed_users);
  if (role.allowed_users === "*" || allowed.includes(given)) return given;
  throw refused(
    allowed.length === 0
      ? "the role has no allowed_users, so only its default_user can be requested"
      : "the username is not among the role's allowed_users",
  );
}
