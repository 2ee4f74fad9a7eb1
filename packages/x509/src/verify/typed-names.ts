/** The names of a certificate, and those in a CA's constraints. Each function throws `X509Error` for malformed DER. */
import { SocketAddress } from "node:net";
import { type DerElement, elementsOf } from "@strongroom/runtime";
import { addressText, asciiName } from "../alt-names.ts";
import { EXPLICIT } from "../asn1.ts";
import { attributesIn, children, explicitMember, identifierOf, membersOf, required, textOf } from "../der-values.ts";
import { EXTENSION, type ExtensionList } from "../extensions.ts";

/** A GeneralName (RFC 5280 §4.2.1.6). The kind of one that cannot be compared is `other`, with its tag or its OID. */
export type TypedName =
  | { readonly kind: "dns" | "email" | "uri" | "principal" | `other ${string}`; readonly text: string }
  /** An IP address. In a constraint, its bytes are followed by those of a mask. */
  | { readonly kind: "ip"; readonly text: string; readonly bytes: Uint8Array }
  /** `parts` are the relative names in a form that can be compared. */
  | { readonly kind: "directory"; readonly text: string; readonly parts: readonly string[] };

export interface NameRules {
  readonly permitted: readonly TypedName[];
  readonly excluded: readonly TypedName[];
}

const TAG_NUMBER = 0x1f;
const TEXT_KINDS: Readonly<Record<number, "dns" | "email" | "uri">> = { 1: "email", 2: "dns", 6: "uri" };
const [OTHER_NAME, DIRECTORY_NAME, ADDRESS] = [0, 4, 7];
const USER_PRINCIPAL_NAME = "1.3.6.1.4.1.311.20.2.3";
/** The constraints on email addresses apply to it (RFC 9598 §6). */
const UTF8_MAILBOX = "1.3.6.1.5.5.7.8.9";

export function alternativeNamesOf(extensions: ExtensionList): readonly TypedName[] {
  return membersOfExtension(extensions, EXTENSION.altNames).map(typedName);
}

export function nameRulesOf(extensions: ExtensionList): NameRules {
  const lists = membersOfExtension(extensions, EXTENSION.nameConstraints);
  const bases = (number: number): TypedName[] =>
    lists
      .filter(({ tag }) => tag === EXPLICIT + number)
      .flatMap(children)
      .map((subtree) => typedName(required(children(subtree)[0])));
  return { permitted: bases(0), excluded: bases(1) };
}

export function directoryName(name: DerElement | undefined): TypedName {
  const relative = children(name).map(attributesIn);
  const comparable = ([type, text]: readonly [string, string]): string =>
    JSON.stringify([type, text.trim().replace(/\s+/g, " ").toLowerCase()]);
  return {
    kind: "directory",
    text: relative.flatMap((attributes) => attributes.map(([, text]) => text)).join(", "),
    parts: relative.map((attributes) => attributes.map(comparable).sort().join()),
  };
}

/** The values of a Name in DER, for messages. */
export function subjectText(subject: Uint8Array): string {
  return directoryName(elementsOf(subject, 1)?.[0]).text;
}

function membersOfExtension(extensions: ExtensionList, id: string): readonly DerElement[] {
  const found = extensions.find((extension) => extension?.id === id);
  return found === undefined ? [] : membersOf(found.value);
}

function typedName(element: DerElement): TypedName {
  const { tag, contents } = element;
  const number = tag & TAG_NUMBER;
  if (number === DIRECTORY_NAME) return directoryName(children(element)[0]);
  if (number === OTHER_NAME) return otherName(children(element));
  const kind = TEXT_KINDS[number];
  if (kind === undefined && number !== ADDRESS) return { kind: `other ${number}`, text: `[${number}]` };
  // A verifier might join the pieces of a constructed string, which DER does not allow.
  required(tag < EXPLICIT ? tag : undefined);
  if (kind === undefined) return { kind: "ip", text: networkText(contents), bytes: contents };
  return { kind, text: Buffer.from(contents).toString("latin1") };
}

/** Such as `10.0.0.1`, or `10.0.0.0/8` if a mask follows. */
export function networkText(bytes: Uint8Array): string {
  if (bytes.length === 16) return new SocketAddress({ address: addressText(bytes), family: "ipv6" }).address;
  if (bytes.length !== 8 && bytes.length !== 32) return addressText(bytes);
  const half = bytes.length / 2;
  const prefix = bytes.subarray(half).reduce((bits, byte) => bits + Math.clz32(~(byte << 24)), 0);
  return `${networkText(bytes.subarray(0, half))}/${prefix}`;
}

function otherName(members: readonly DerElement[]): TypedName {
  const id = identifierOf(members[0]);
  const text = textOf(required(explicitMember(members, 0))) ?? "";
  if (id === UTF8_MAILBOX) return { kind: "email", text: asciiName(text) };
  return id === USER_PRINCIPAL_NAME ? { kind: "principal", text } : { kind: `other ${id}`, text: `${id};${text}` };
}
