/** Subject alternative names, and their encoding as GeneralName (RFC 5280 §4.2.1.6). */
import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import { toHex } from "@strongroom/runtime";
import { checkOid } from "./asn1.ts";
import { invalid } from "./errors.ts";
import { checkNames } from "./limits.ts";
import { Stencil, textOf } from "./stencil.ts";

export interface OtherName {
  readonly oid: string;
  readonly value: string;
}

export interface AltNames {
  readonly dns: readonly string[];
  readonly emails: readonly string[];
  readonly ips: readonly string[];
  readonly uris: readonly string[];
  readonly others: readonly OtherName[];
}

const ASCII = /^[\x20-\x7e]*$/;
const MAPPED_PREFIX = Buffer.from("00000000000000000000ffff", "hex");
const HOSTNAME = /^(?:(?!-)[a-z0-9-]{1,63}(?<!-)(?:\.|$))+$/i;

const TEXT_NAME = new Stencil<[Uint8Array]>((x509, [name], type) => new x509.GeneralName({ [type]: textOf(name) }));
const ADDRESS = new Stencil<[Uint8Array]>((x509, [bytes]) => new x509.GeneralName({ iPAddress: addressText(bytes) }));
const OTHER_NAME = new Stencil<[Uint8Array]>((x509, [name], typeId) => {
  const value = x509.bufferOf(x509.serialize(new x509.DirectoryString({ utf8String: textOf(name) })));
  return new x509.GeneralName({ otherName: new x509.OtherName({ typeId: checkOid(typeId), value }) });
});

export const NO_NAMES: AltNames = { dns: [], emails: [], ips: [], uris: [], others: [] };

/** Encodes alternative names. Throws `X509Error` for a name that its type cannot hold. */
export function generalNames(
  { dns, emails, ips, uris, others }: AltNames,
  bytesOf: typeof addressBytes = addressBytes,
): Uint8Array[] {
  checkNames([...dns, ...emails, ...uris, ...others.map(({ value }) => value)]);
  return [
    ...others.map((name) => OTHER_NAME.fill([Buffer.from(name.value)], name.oid)),
    ...dns.map((name) => textName("dNSName", name)),
    ...emails.map((name) => textName("rfc822Name", name)),
    ...ips.map((address) => ADDRESS.fill([bytesOf(address)])),
    ...uris.map(uriName),
  ];
}

/** Encodes a name that consists of text. Throws `X509Error` for text that the type cannot hold. */
export function textName(type: "dNSName" | "rfc822Name" | "uniformResourceIdentifier", name: string): Uint8Array {
  if (name === "" || !ASCII.test(name))
    throw invalid(`the name ${JSON.stringify(name)} must consist of printable ASCII characters`);
  return TEXT_NAME.fill([Buffer.from(name, "latin1")], type);
}

/** Encodes a URI as a name. Throws `X509Error` for an invalid URI. */
export function uriName(uri: string): Uint8Array {
  return textName("uniformResourceIdentifier", uri);
}

/** Formats an address without abbreviations, because the library does not understand all of them. */
export function addressText(bytes: Uint8Array): string {
  return bytes.length === 4 ? bytes.join(".") : toHex(bytes).replaceAll(/.{4}(?!$)/g, "$&:");
}

/** Returns the bytes like `exactAddressBytes`, but IPv4 that is mapped into IPv6 becomes IPv4, as in Vault. */
export function addressBytes(address: string): Uint8Array {
  const bytes = exactAddressBytes(address);
  return MAPPED_PREFIX.equals(bytes.subarray(0, 12)) ? bytes.subarray(12) : bytes;
}

/** 4 or 16 bytes. Throws `X509Error`. */
export function exactAddressBytes(address: string): Uint8Array {
  const family = address.includes("%") ? 0 : isIP(address);
  if (family === 0) throw invalid(`the value "${address}" is not a valid IP address`);
  if (family === 4) return Uint8Array.from(address.split("."), Number);
  const [head = "", tail = ""] = new URL(`http://[${address}]`).hostname
    .slice(1, -1)
    .split("::")
    .map((half) => half.replaceAll(/(\w+):?/g, (_, group: string) => group.padStart(4, "0")));
  return Buffer.from(head + tail.padStart(32 - head.length, "0"), "hex");
}

/** Parses `<oid>;UTF8:<value>`. Throws `X509Error`. */
export function parseOtherName(given: string): OtherName {
  const [, id, value] = /^([\d.]+);utf-?8:(\P{Cc}*)$/iu.exec(given) ?? [];
  if (id === undefined || value === undefined)
    throw invalid(`the other SAN "${given}" must have the form <oid>;UTF8:<value>`);
  return { oid: checkOid(id), value };
}

/** The host name or email address with its domain in Punycode; unchanged if it has no such form. */
export function asciiName(name: string): string {
  // The URL parser would drop control characters, decode percent signs and stop at a delimiter.
  if (ASCII.test(name) || /[\p{Cc}%/\\?#:]/u.test(name)) return name;
  const start = name.indexOf("@") + 1;
  const domain = domainToASCII(name.slice(start));
  return domain === "" ? name : name.slice(0, start) + domain;
}

/** The form in which host names and email addresses are compared. */
export function canonicalName(name: string): string {
  return asciiName(name).toLowerCase();
}

/** RFC 1123 §2.1, with at most one wildcard, in the first label (RFC 6125 §6.4.3). */
export function isHostname(name: string): boolean {
  return name.length <= 253 && HOSTNAME.test(name.includes("*") ? name.replace(/^([^.*]*)\*/, "$1x") : name);
}
