/** Flags of `operator init` and `operator rekey` that describe the new key shares. */
import type { FlagsOf, FlagValues } from "../../input/flags.ts";
import { readPgpKeys } from "./read-share.ts";

export const DEFAULT_SHARES = 5;
export const DEFAULT_THRESHOLD = 3;

export const SHARE_FLAGS: FlagsOf<"key-shares" | "n" | "key-threshold" | "t", "integer"> = {
  "key-shares": { kind: "integer", help: "Number of new key shares.", default: DEFAULT_SHARES },
  n: { kind: "integer", help: "The same as -key-shares." },
  "key-threshold": {
    kind: "integer",
    help: "Number of shares that are needed to unseal the cluster.",
    default: DEFAULT_THRESHOLD,
  },
  t: { kind: "integer", help: "The same as -key-threshold." },
};

export const CUSTODIAN_FLAGS: FlagsOf<"pgp-keys" | "custodians", "string"> = {
  "pgp-keys": {
    kind: "string",
    value: "FILE,FILE…",
    help: "A file with a public PGP key for each share, which is then shown only encrypted to it.",
  },
  custodians: {
    kind: "string",
    value: "NAME,NAME…",
    help: "A label for the custodian of each share. Ceremonies show it, also while the cluster is sealed.",
  },
};

/** The fields from the flags, under the names of the server's API. */
export function custodianFields(
  flags: FlagValues<typeof CUSTODIAN_FLAGS>,
): Readonly<Record<"pgp_keys" | "custodians", readonly string[] | undefined>> {
  const custodians = flags.custodians?.split(",").map((label) => label.trim());
  return { pgp_keys: readPgpKeys(flags["pgp-keys"]), custodians };
}

/** The numbers from the flags, under the names of the server's API. */
export function shareNumbers(flags: FlagValues<typeof SHARE_FLAGS>): {
  readonly secret_shares: number;
  readonly secret_threshold: number;
} {
  return {
    secret_shares: flags["key-shares"] ?? flags.n ?? DEFAULT_SHARES,
    secret_threshold: flags["key-threshold"] ?? flags.t ?? DEFAULT_THRESHOLD,
  };
}
