/** The names for which a CA may issue certificates (RFC 5280 §4.2.1.10). */
import { elementsOf } from "@strongroom/runtime";
import { isHostname } from "../alt-names.ts";
import type { CsrTemplate } from "../certificate.ts";
import { attributesOf } from "../der-values.ts";
import { invalid } from "../errors.ts";
import { alternativeNamesOf, directoryName, type NameRules, type TypedName } from "./typed-names.ts";

/** A client that logs in chooses both lists. */
const MAX_PRESENTED_COMPARISONS = 4096;
const MAX_COMPARISONS = 250_000;
const PRESENTED_KINDS: readonly string[] = ["dns", "email", "uri", "ip"];
const COMMON_NAME = "2.5.4.3";
const EMAIL_ADDRESS = "1.2.840.113549.1.9.1";

/** For the alternative names in a client's chain. False also for constraints of another kind, such as directory names. */
export function permitsNames(rules: NameRules, names: readonly TypedName[]): boolean {
  const all = [...rules.permitted, ...rules.excluded];
  if (all.length * names.length > MAX_PRESENTED_COMPARISONS) return false;
  return all.every(({ kind }) => PRESENTED_KINDS.includes(kind)) && forbiddenName(rules, names) === undefined;
}

/** The first name that the constraints forbid, or that cannot be compared with those of its kind. Throws `X509Error`. */
export function forbiddenName({ permitted, excluded }: NameRules, names: readonly TypedName[]): TypedName | undefined {
  if ((permitted.length + excluded.length) * names.length > MAX_COMPARISONS)
    throw invalid("the certificate has too many names to compare them with the name constraints of its CA");
  return names.find((name) => {
    const host = hostOf(name);
    const ofKind = ({ kind }: TypedName): boolean => kind === name.kind;
    const allowed = permitted.filter(ofKind);
    if (allowed.length > 0 && !allowed.some((base) => isWithin(name, host, base))) return true;
    return excluded.filter(ofKind).some((base) => isWithin(name, host, base) !== false || mayCover(host, base));
  });
}

/**
 * The names of a new certificate that verifiers compare with constraints. Those that match hosts by the common name, such as
 * OpenSSL, do so for a leaf without DNS names. Throws `X509Error`.
 */
export function constrainedNames(
  { subject, extensions }: Omit<CsrTemplate, "spki">,
  { isCa }: { readonly isCa: boolean },
): readonly TypedName[] {
  const names = [...alternativeNamesOf(extensions)];
  const [name] = elementsOf(subject, 1) ?? [];
  const attributes = attributesOf(name);
  const usesCommonName = !isCa && names.every(({ kind }) => kind !== "dns");
  for (const [type, text] of attributes) {
    if (type === EMAIL_ADDRESS) names.push({ kind: "email", text });
    const isHost = text.includes(".") && isHostname(text.replaceAll("_", "x"));
    if (type === COMMON_NAME && usesCommonName && isHost) names.push({ kind: "dns", text });
  }
  return attributes.length === 0 ? names : [...names, directoryName(name)];
}

/** Undefined for a name without a valid host. */
function hostOf({ kind, text }: TypedName): string | undefined {
  const isMailbox = kind === "email" || kind === "principal";
  if (!isMailbox && kind !== "dns" && kind !== "uri") return undefined;
  const written = kind === "uri" ? URL.parse(text)?.hostname : text.slice(isMailbox ? text.lastIndexOf("@") + 1 : 0);
  const host = written?.toLowerCase().replace(/\.$/, "");
  return host !== undefined && /^[\w*.-]+$/.test(host) ? host : undefined;
}

/** Undefined if the two cannot be compared. */
function isWithin(name: TypedName, host: string | undefined, base: TypedName): boolean | undefined {
  if (name.kind === "ip" && base.kind === "ip") return isInNetwork(name.bytes, base.bytes);
  if (name.kind === "directory" && base.kind === "directory")
    return base.parts.every((part, i) => name.parts[i] === part);
  if (host === undefined) return undefined;
  const domain = base.text.toLowerCase().replace(/^@/, "");
  if (name.kind !== "dns" && domain.includes("@")) return name.text.toLowerCase() === domain;
  if (domain === "" || domain.startsWith(".")) return host.endsWith(domain);
  return host === domain || (name.kind === "dns" && host.endsWith(`.${domain}`));
}

/**
 * An exclusion reaches further than a permission. `*.shop.test` is valid for an excluded `pay.shop.test`, and Go also
 * excludes the mailboxes and URIs below an excluded host.
 */
function mayCover(host: string | undefined, { kind, text }: TypedName): boolean {
  const name = text.toLowerCase();
  if (host?.endsWith(`.${name}`) === true) return true;
  if (kind !== "dns" || host?.includes("*") !== true) return false;
  const [before = "", after = ""] = host.split("*");
  const fits = name.length > before.length + after.length && name.startsWith(before) && name.endsWith(after);
  return fits && !name.slice(before.length, name.length - after.length).includes(".");
}

function isInNetwork(address: Uint8Array, block: Uint8Array): boolean | undefined {
  const { length } = address;
  if ((length !== 4 && length !== 16) || (block.length !== 8 && block.length !== 32)) return undefined;
  return (
    block.length === 2 * length &&
    address.every((byte, i) => ((byte ^ (block[i] ?? 0)) & (block[length + i] ?? 0)) === 0)
  );
}
