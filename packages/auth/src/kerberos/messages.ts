/** Decodes the messages of SPNEGO (RFC 4178) and Kerberos (RFC 4120 §5) that a service receives. All throw `LogicalError`. */
import { isUtf8 } from "node:buffer";
import { LogicalError } from "@strongroom/logical";
import { type DerElement, elementsOf, toHex } from "@strongroom/runtime";
import type { Key } from "./encryption.ts";

export interface Principal {
  readonly name: readonly string[];
  readonly realm: string;
}

/** An AP-REQ. Both parts are encrypted. */
interface ApplicationRequest {
  readonly ticket: Uint8Array;
  readonly authenticator: Uint8Array;
}

interface Ticket {
  readonly client: Principal;
  readonly sessionKey: Key;
  /** Postdated and not validated yet, or anonymous. */
  readonly unusable: boolean;
  readonly startMs: number;
  readonly endMs: number;
}

const TAG = {
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  time: 0x18,
  generalString: 0x1b,
  sequence: 0x30,
  gssToken: 0x60,
  ticket: 0x61,
  authenticator: 0x62,
  ticketContents: 0x63,
  applicationRequest: 0x6e,
  firstField: 0xa0,
} as const;

const SPNEGO = "06062b0601050502";
/** The identifier of Kerberos, or Microsoft's variant of it, and then the token type of an AP-REQ (RFC 4121 §4.1). */
const KERBEROS = ["06092a864886f7120102020100", "06092a864882f7120102020100"];
const FLAG = { invalid: 7, anonymous: 16 } as const;

export function refusal(reason: string): LogicalError {
  return new LogicalError("negotiation_required", `kerberos authentication failed: ${reason}`, { fromState: true });
}

/** Accepts a Kerberos token with or without SPNEGO around it. */
export function decodeToken(token: Uint8Array): ApplicationRequest {
  const negotiation = mechanismToken(token, [SPNEGO]);
  const inner = negotiation === undefined ? token : Sequence.within(negotiation, TAG.firstField).bytes(2);
  const message = mechanismToken(inner, KERBEROS);
  if (message === undefined) throw malformed();
  const request = Sequence.within(message, TAG.applicationRequest);
  return {
    ticket: Sequence.within(request.field(3), TAG.ticket).sequence(3).bytes(2),
    authenticator: request.sequence(4).bytes(2),
  };
}

export function decodeTicket(plaintext: Uint8Array): Ticket {
  const ticket = Sequence.within(plaintext, TAG.ticketContents);
  const flags = ticket.bytes(0, TAG.bitString).subarray(1);
  const key = ticket.sequence(1);
  return {
    client: ticket.principal({ realm: 2, name: 3 }),
    sessionKey: { type: Number.parseInt(toHex(key.bytes(0, TAG.integer)), 16), bytes: key.bytes(1) },
    unusable: Object.values(FLAG).some((bit) => ((flags[bit >> 3] ?? 0) & (0x80 >> (bit & 7))) !== 0),
    // Without a start, a ticket is valid from the time of the authentication.
    startMs: ticket.timeMs(ticket.has(6) ? 6 : 5),
    endMs: ticket.timeMs(7),
  };
}

export function decodeAuthenticator(plaintext: Uint8Array): { readonly client: Principal; readonly timeMs: number } {
  const authenticator = Sequence.within(plaintext, TAG.authenticator);
  return { client: authenticator.principal({ realm: 1, name: 2 }), timeMs: authenticator.timeMs(5) };
}

/** The rest of a GSS-API token (RFC 2743 §3.1) that begins with one of these bytes in hexadecimal. */
function mechanismToken(token: Uint8Array, prefixes: readonly string[]): Uint8Array | undefined {
  const body = contents(token, TAG.gssToken);
  const prefix = prefixes.find((hex) => toHex(body.subarray(0, hex.length / 2)) === hex);
  return prefix === undefined ? undefined : body.subarray(prefix.length / 2);
}

/** A SEQUENCE whose fields are numbered as in the RFC. */
class Sequence {
  readonly #fields: readonly DerElement[];

  constructor(bytes: Uint8Array) {
    this.#fields = elements(contents(bytes, TAG.sequence));
  }

  static within(bytes: Uint8Array, tag: number): Sequence {
    return new Sequence(contents(bytes, tag));
  }

  has(number: number): boolean {
    return this.field(number).length > 0;
  }

  /** Empty if the field is absent. */
  field(number: number): Uint8Array {
    return this.#fields.find(({ tag }) => tag === TAG.firstField + number)?.contents ?? new Uint8Array();
  }

  sequence(number: number): Sequence {
    return new Sequence(this.field(number));
  }

  bytes(number: number, tag: number = TAG.octetString): Uint8Array {
    return contents(this.field(number), tag);
  }

  timeMs(number: number): number {
    const digits = text(this.bytes(number, TAG.time));
    const timeMs = Date.parse(digits.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/, "$1-$2-$3T$4:$5:$6Z"));
    if (Number.isNaN(timeMs)) throw malformed();
    return timeMs;
  }

  principal(numbers: { readonly realm: number; readonly name: number }): Principal {
    const components = elements(this.sequence(numbers.name).bytes(1, TAG.sequence));
    return {
      name: components.map((component) => text(component.contents)),
      realm: text(this.bytes(numbers.realm, TAG.generalString)),
    };
  }
}

/** The contents of the only element in `bytes`. */
function contents(bytes: Uint8Array, tag: number): Uint8Array {
  const [first, second] = elements(bytes);
  if (first?.tag !== tag || second !== undefined) throw malformed();
  return first.contents;
}

function elements(bytes: Uint8Array): readonly DerElement[] {
  const found = elementsOf(bytes);
  if (found === undefined) throw malformed();
  return found;
}

function text(bytes: Uint8Array): string {
  if (!isUtf8(bytes)) throw malformed();
  return Buffer.from(bytes).toString();
}

function malformed(): LogicalError {
  return refusal("the token is not a Kerberos ticket (NTLM is not supported)");
}
