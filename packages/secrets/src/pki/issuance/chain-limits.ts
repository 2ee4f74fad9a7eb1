/** The limits that the CAs of a chain set for the certificates below them: name constraints and path lengths. */
import { type RowReader, refused } from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import {
  type CertificateTemplate,
  constrainedNames,
  extensionsOf,
  forbiddenName,
  makesCa,
  type NameRules,
  nameRulesOf,
  subjectText,
  type TypedName,
} from "@strongroom/x509";
import { allIssuers, type Issuer } from "../issuers/issuer-row.ts";

/** Keeps the parsed limits of each issuer for as long as its row is cached. */
const rulesByIssuer = new WeakMap<Issuer, NameRules>();

/** `chain` begins with the issuer. Throws `LogicalError` for a certificate that one of its CAs forbids. */
export function checkChainLimits(storage: RowReader, chain: readonly Issuer[], template: CertificateTemplate): void {
  const isCa = makesCa(template.extensions);
  // A CA's certificate for its own name, as for a new key, is exempt from both limits (RFC 5280 §6.1.3 and §6.1.4).
  if (isCa && chain[0] !== undefined && equalBytes(template.subject, chain[0].parts.subject)) return;
  const cas = withOmitted(storage, chain);
  if (isCa) checkPathLength(cas);
  if (!cas.some(hasNameRules)) return;
  const breach = breachOf(cas, constrainedNames(template, { isCa }));
  const advice = isCa ? "; a common name is also a DNS name, unless exclude_cn_from_sans is set" : "";
  if (breach !== undefined) throw refused(breach + advice);
}

/** Returns why the chain forbids one of the names, or undefined. */
export function nameBreach(
  storage: RowReader,
  chain: readonly Issuer[],
  names: readonly TypedName[],
): string | undefined {
  return breachOf(withOmitted(storage, chain), names);
}

function breachOf(cas: readonly Issuer[], names: readonly TypedName[]): string | undefined {
  for (const ca of cas) {
    const name = forbiddenName(rulesOf(ca), names);
    if (name === undefined) continue;
    const noun = name.kind === "directory" ? "subject" : "name";
    return `the name constraints of ${described(ca)} do not permit the ${noun} ${JSON.stringify(name.text)}`;
  }
  return undefined;
}

/** A manual chain chooses among the certificates of a CA. A CA that it leaves out still binds. */
function withOmitted(storage: RowReader, chain: readonly Issuer[]): readonly Issuer[] {
  if (chain[0]?.settings.manual_chain.length === 0) return chain;
  const known = allIssuers(storage).filter(({ revokedMs }) => revokedMs === undefined);
  const cas = [...chain];
  for (const { signedBy } of cas) {
    if (cas.every(({ authority }) => authority !== signedBy))
      cas.push(...known.filter((ca) => ca.authority === signedBy));
  }
  return cas;
}

function checkPathLength(cas: readonly Issuer[]): void {
  // By authority, the number of CAs below it on the shortest path, with the new one.
  const depths = new Map(cas.slice(0, 1).map(({ authority }) => [authority, 1]));
  for (const [authority, depth] of depths) {
    for (const ca of cas.filter((each) => each.authority === authority)) {
      if (ca.maxPathLength >= 0 && ca.maxPathLength < depth)
        throw refused(`${described(ca)} allows no further CA: its max_path_length is ${ca.maxPathLength}`);
      const isSelfIssued = equalBytes(ca.parts.subject, ca.parts.issuer);
      if (!depths.has(ca.signedBy)) depths.set(ca.signedBy, isSelfIssued ? depth : depth + 1);
    }
  }
}

function hasNameRules(ca: Issuer): boolean {
  const { permitted, excluded } = rulesOf(ca);
  return permitted.length + excluded.length > 0;
}

function rulesOf(ca: Issuer): NameRules {
  return rulesByIssuer.getOrInsertComputed(ca, () => nameRulesOf(extensionsOf(ca.der)));
}

function described({ id, parts }: Issuer): string {
  return `the CA ${JSON.stringify(subjectText(parts.subject))} (issuer ${id})`;
}
