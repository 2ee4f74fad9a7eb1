/** The names for which a CA may issue certificates (RFC 5280 §4.2.1.10). */
import type { DerElement } from "@strongroom/runtime";
import { type Certificate, EXTENSION, NAME_TAG } from "./certificate.ts";
import { children, contextTag, required } from "./der-values.ts";

const SUPPORTED: readonly number[] = Object.values(NAME_TAG);
/** The client chooses both lists. */
const MAX_COMPARISONS = 4096;

/** False also for constraints of a kind that is not supported, such as directory names. */
export function permitsNames(authority: Certificate, certificate: Certificate): boolean {
  const [permitted, excluded] = [subtrees(authority, 0), subtrees(authority, 1)];
  const names = certificate.extensionMembers(EXTENSION.alternativeNames);
  const all = [...permitted, ...excluded];
  if (all.some(({ tag }) => !SUPPORTED.includes(tag)) || all.length * names.length > MAX_COMPARISONS) return false;
  return names.every((name) => {
    const results = (bases: readonly DerElement[]) =>
      bases.filter(({ tag }) => tag === name.tag).map((base) => isWithin(name, base));
    const allowed = results(permitted);
    return (allowed.length === 0 || allowed.includes(true)) && results(excluded).every((within) => within === false);
  });
}

function subtrees(authority: Certificate, number: 0 | 1): readonly DerElement[] {
  const lists = authority.extensionMembers(EXTENSION.nameConstraints).filter(({ tag }) => tag === contextTag(number));
  return lists.flatMap(children).map((subtree) => required(children(subtree)[0]));
}

/** Undefined for a name without a valid host. */
function isWithin(name: DerElement, base: DerElement): boolean | undefined {
  if (name.tag === NAME_TAG.ip) return isInNetwork(name.contents, base.contents);
  const [text, domain] = [lowerCase(name), lowerCase(base)];
  if (name.tag === NAME_TAG.email && domain.includes("@")) return text === domain;
  const afterMailbox = name.tag === NAME_TAG.email ? text.slice(text.lastIndexOf("@") + 1) : text;
  const written = name.tag === NAME_TAG.uri ? URL.parse(text)?.hostname : afterMailbox;
  const host = written?.replace(/\.$/, "");
  if (host === undefined || !/^[\w*.-]+$/.test(host)) return undefined;
  if (domain === "" || domain.startsWith(".")) return host.endsWith(domain);
  return host === domain || (name.tag === NAME_TAG.dns && host.endsWith(`.${domain}`));
}

/** `network` is an address followed by its mask. */
function isInNetwork(address: Uint8Array, network: Uint8Array): boolean {
  const mask = network.subarray(address.length);
  return (
    mask.length === address.length && address.every((byte, i) => ((byte ^ (network[i] ?? 0)) & (mask[i] ?? 0)) === 0)
  );
}

function lowerCase({ contents }: DerElement): string {
  return Buffer.from(contents).toString("latin1").toLowerCase();
}
