/** The declared differences of the PKI engine. */
import { isHostname } from "@strongroom/x509";
import type { Evidence } from "./evidence.ts";
import { type Declared, given, isLifetime, onlyVaultAdmits, texts, vaultSays, weSay } from "./explanation.ts";

const PKI = "engines/pki.md";

/** The refusals that follow from each of these fields if it is false. */
const REFUSALS = {
  allow_ip_sans: /its allow_ip_sans is false/,
  allow_localhost: /local(?:host|domain)\.? not allowed/i,
  allow_wildcard_certificates: /\*\S{0,64} not allowed/,
};

/** Returns the names that only Strongroom's certificate has. */
const addedNames = ({ gap }: Evidence): readonly string[] =>
  gap.about === "names" ? texts(gap.ours).filter((name) => !texts(gap.vault).includes(name)) : [];

/** True if an earlier write of the step's role has named the field, and the last one has not. */
function keeps({ history, step }: Evidence, field: string): boolean {
  const steps = history.map((past) => past.step).filter(({ path, method }) => path === step.role && method !== "GET");
  const writes = steps.slice(steps.findLastIndex(({ method }) => method === "DELETE") + 1);
  const names = writes.map(({ body }) => body?.[field] !== undefined);
  return names.includes(true) && names.at(-1) === false;
}

export const OF_PKI: readonly Declared[] = [
  {
    name: "the addresses of a role that names none",
    manual: [PKI, "A role that names no field for addresses allows only loopback addresses"],
    effect: "stricter",
    explains: (it) => weSay(it, /add its network to allowed_ip_sans_cidr/) && !it.role["allow_any_name"],
  },
  {
    name: "the limits that a write of a role omits",
    manual: [PKI, "A write keeps the limits that it omits"],
    effect: "stricter",
    explains: (it) =>
      isLifetime(it)
        ? keeps(it, "max_ttl")
        : onlyVaultAdmits(it) &&
          Object.entries(REFUSALS).some(([field, refusal]) => keeps(it, field) && weSay(it, refusal)),
  },
  {
    name: "the case of a name",
    manual: [PKI, "The comparison ignores case"],
    effect: "lenient",
    explains: (it) => {
      const name = /(?:name|address) (\S+) not allowed by this role/.exec(it.vault.error)?.[1];
      return name !== undefined && /[A-Z]/.test(name + texts(it.role["allowed_domains"]).join());
    },
  },
  {
    name: "a common name that is no host name",
    manual: [PKI, "a common name that is no host name is signed without an alternative name"],
    effect: "lenient",
    explains: (it) =>
      vaultSays(it, /^idna: /) &&
      (!it.role["enforce_hostnames"] || texts(it.role["cn_validations"]).includes("disabled")),
  },
  {
    name: "a name with a wildcard inside a label",
    manual: [PKI, "becomes an alternative name if the role allows it; Vault 1.21 leaves it out"],
    effect: "lenient",
    explains: (it) => {
      const added = addedNames(it);
      const asked = [
        ...texts(it.vault.facts["subject"]).map((name) => name.replace("CN=", "dns:")),
        ...texts(given(it, "alt_names")).flatMap((names) => names.split(",").map((name) => `dns:${name}`)),
      ];
      return added.length > 0 && added.every((name) => /\w\*|\*\w/.test(name) && asked.includes(name));
    },
  },
  {
    name: "an empty label",
    manual: [PKI, "A name with an empty first label is below no domain"],
    effect: "stricter",
    explains: (it) => weSay(it, / \.shop\.test not allowed/),
  },
  {
    name: "an invalid alternative name",
    manual: [PKI, "An invalid host name in `alt_names` is refused, not dropped"],
    effect: "stricter",
    explains: (it) => {
      const name = /alternate name (\S+) not allowed/.exec(it.ours.error)?.[1] ?? "";
      return (
        String(given(it, "alt_names")).includes(name) && !JSON.stringify(it.vault.facts).includes(name.toLowerCase())
      );
    },
  },
  {
    name: "an invalid alternative name of a role that does not enforce host names",
    manual: [PKI, "If `enforce_hostnames` is false, such a name is signed"],
    effect: "lenient",
    explains: (it) => {
      const added = addedNames(it);
      const asked = String(given(it, "alt_names")).toLowerCase().split(",");
      const isDropped = (name: string): boolean => asked.some((one) => name === `dns:${one}` && !isHostname(one));
      const isSignedOnlyHere = vaultSays(it, /is not a valid DNS name/) || (added.length > 0 && added.every(isDropped));
      return !it.role["enforce_hostnames"] && isSignedOnlyHere;
    },
  },
  {
    name: "a wildcard without a domain",
    manual: [PKI, "`alt_names` cannot have `*` alone"],
    effect: "stricter",
    explains: (it) => weSay(it, /alt_names cannot have \* alone/),
  },
  {
    name: "a wildcard for localhost",
    manual: [PKI, "`*.localhost` needs `allow_subdomains`"],
    effect: "stricter",
    explains: (it) => weSay(it, / \*\.localhost not allowed/),
  },
  {
    name: "the role's maximum limits not_after",
    manual: [PKI, "`max_ttl` also limits a request's `not_after`"],
    effect: "stricter",
    explains: (it) => weSay(it, /not_after_bound is set to ttl-limited/),
  },
];
