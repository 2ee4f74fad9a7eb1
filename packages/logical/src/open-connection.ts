/** The open settings that outgoing connections share. */
import type { Match, Mend, OpenSetting } from "./open-setting.ts";

/**
 * The rule of a route with a `CaRule`. Each mend names one way in which the CA is unused. Vault has no `allow_unused_ca`, so
 * these ways also find its open objects.
 */
export function unusedCa(mends: readonly Mend[]): OpenSetting {
  return {
    name: "unused_ca",
    risk: "A connection does not use its CA, so others on the network can read or answer its calls.",
    advice:
      "The other server must offer TLS with a certificate from that CA. Change the port if it has another one for TLS. " +
      "If the CA is a leftover, write an empty one instead.",
    safer: {
      here: "A CA turns TLS on for LDAP and Redis. Any other write whose CA would be unused is refused.",
      field: "allow_unused_ca=true",
    },
    when: [{ allow_unused_ca: true }],
    mends,
    vault: { when: mends.flatMap(({ when }) => (when ? [when] : [])) },
  };
}

/** The mend of a CA beside an address with `http://`. Both are named by their fields. */
export function httpsFor({ ca, address }: { readonly ca: string; readonly address: string }): Mend {
  return {
    when: { [ca]: true, [address]: { has: ["http://"] } },
    set: { [address]: { from: address, replace: ["http://", "https://"] } },
  };
}

/** Each mend names one way in which a connection accepts any certificate. */
export function skippedVerification(mends: readonly (Mend & { readonly when: Match })[]): OpenSetting {
  return {
    name: "skipped_verification",
    risk: "A connection accepts any certificate, so a server that poses as the real one gets its passwords.",
    advice: "Give the server's CA first, unless the system's authorities have signed its certificate.",
    when: mends.map(({ when }) => when),
    mends,
  };
}
