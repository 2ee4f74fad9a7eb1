/**
 * ASN.1 values in DER, for what the library does not build (ADR 19): times, keys, algorithms, the entries of CRLs and OCSP.
 * They are allocated from slabs, so none may be a secret.
 */
import { slabBytes } from "@strongroom/runtime";
import { DER_TAG, type DerElement, elementIn, elementsOf } from "../../common/der.ts";
import { invalid } from "./invalid.ts";

export const NULL: Uint8Array = Uint8Array.of(0x05, 0);
/** An optional member that is left out. */
export const ABSENT: Uint8Array = new Uint8Array(0);

const ZERO = Uint8Array.of(0);
const OID = /^(?:[01]\.[1-3]?\d|2\.(?:0|[1-9]\d{0,8}))(?:\.(?:0|[1-9]\d{0,38})){0,64}$/;
const MAX_CACHED_OIDS = 256;
const encodedOids = new Map<string, Uint8Array>();

export function tagged(tag: number, ...contents: readonly Uint8Array[]): Uint8Array {
  return elementIn(slabBytes, tag, contents);
}

export function sequence(...contents: readonly Uint8Array[]): Uint8Array {
  return sequenceOf(contents);
}

/** For a list of any length. */
export function sequenceOf(contents: readonly Uint8Array[]): Uint8Array {
  return elementIn(slabBytes, DER_TAG.sequence, contents);
}

/** A constructed member with the context-specific tag `[number]`. */
export function explicit(number: number, ...contents: readonly Uint8Array[]): Uint8Array {
  return elementIn(slabBytes, 0xa0 + number, contents);
}

/** A primitive member with the context-specific tag `[number]`. */
export function implicit(number: number, contents: Uint8Array): Uint8Array {
  return tagged(0x80 + number, contents);
}

export function octets(bytes: Uint8Array): Uint8Array {
  return tagged(DER_TAG.octetString, bytes);
}

export function bits(bytes: Uint8Array): Uint8Array {
  return tagged(DER_TAG.bitString, ZERO, bytes);
}

function text(tag: number, value: string): Uint8Array {
  return tagged(tag, Buffer.from(value));
}

/** A non-negative integer, from a number or from hexadecimal digits without leading zero bytes. */
export function integer(value: number | string): Uint8Array {
  return tagged(DER_TAG.integer, integerContents(value));
}

export function integerContents(value: number | string): Uint8Array {
  const digits = typeof value === "string" ? value : value.toString(16);
  const whole = digits.length % 2 === 0 ? digits : `0${digits}`;
  return Buffer.from(whole < "8" ? whole : `00${whole}`, "hex");
}

/** Throws `LogicalError` unless `dotted` is an object identifier such as 2.5.4.3. */
export function checkOid(dotted: string): string {
  if (!OID.test(dotted)) throw invalid(`"${dotted.slice(0, 64)}" could not be parsed as a valid oid`);
  return dotted;
}

/** Throws as `checkOid`. */
export function oid(dotted: string): Uint8Array {
  const known = encodedOids.get(dotted);
  if (known !== undefined) return known;
  const [first = 0n, second = 0n, ...rest] = checkOid(dotted).split(".").map(BigInt);
  const digits = [first * 40n + second, ...rest].flatMap(base128);
  const encoded = new Uint8Array(tagged(DER_TAG.objectIdentifier, Uint8Array.from(digits)));
  if (encodedOids.size < MAX_CACHED_OIDS) encodedOids.set(dotted, encoded);
  return encoded;
}

/** RFC 5280 §4.1.2.5: UTCTime from 1950 through 2049, GeneralizedTime otherwise. */
export function time(ms: number): Uint8Array {
  const digits = timeDigits(ms);
  return digits >= "1950" && digits < "2050" ? text(DER_TAG.utcTime, digits.slice(2)) : generalizedTime(ms);
}

export function generalizedTime(ms: number): Uint8Array {
  return text(DER_TAG.generalizedTime, timeDigits(ms));
}

/** The members of the one constructed element in `der`, as views of it. Throws `LogicalError`. */
export function membersOf(der: Uint8Array | undefined): readonly DerElement[] {
  const [outer, extra] = elementsOf(der ?? ABSENT) ?? [];
  const isConstructed = outer !== undefined && extra === undefined && (outer.tag & 0x20) !== 0;
  const members = isConstructed ? elementsOf(outer.contents) : undefined;
  if (members === undefined) throw invalid("the data is not valid DER");
  return members;
}

/** Throws `LogicalError` if there is no such member. */
export function memberOf(der: Uint8Array | undefined, index: number): DerElement {
  const member = membersOf(der)[index];
  if (member === undefined) throw invalid("the data is not valid DER");
  return member;
}

function base128(value: bigint): number[] {
  const digits = [Number(value & 0x7fn)];
  for (let rest = value >> 7n; rest > 0n; rest >>= 7n) digits.unshift(Number(rest & 0x7fn) | 0x80);
  return digits;
}

function timeDigits(ms: number): string {
  const date = new Date(ms);
  const day = date.getUTCFullYear() * 10_000 + (date.getUTCMonth() + 1) * 100 + date.getUTCDate();
  const clock = date.getUTCHours() * 10_000 + date.getUTCMinutes() * 100 + date.getUTCSeconds();
  return `${String(day).padStart(8, "0")}${String(clock).padStart(6, "0")}Z`;
}
