/**
 * Converts records to the form that a device requires or can accept. Nearly all pass unchanged. A changed one has a
 * last member `original` with the hash of the line in the node's own stream.
 */
import { elidedList } from "../record/encode.ts";
import { onOneLine, quote } from "../record/quote.ts";
import type { AuditSalt } from "../salt.ts";
import { lineHash, parseLink, parseRecord } from "../stream/chain.ts";
import { bufferOf } from "../stream/lines.ts";

export interface RewriteOptions {
  readonly elideListResponses: boolean;
  readonly hmacAccessor: boolean;
  /** Including the line break. */
  readonly maxLineBytes: number;
}

type JsonRecord = Record<string, unknown>;

const LIST = '"operation":"list"';
const RESPONSE = '"type":"response"';
const ACCESSORS = ["accessor", "client_token_accessor", "wrapped_accessor"];
/** A mount's accessor is always in clear, and is left unchanged. */
const CLEAR_ACCESSOR = /accessor":"(?<!mount_accessor":")(?!hmac-sha256:|redacted")/;
/** V8 would give a string of twice this length its own pages. */
const PIECE_BYTES = 64 * 1024;

export class Rewriter {
  readonly #options: RewriteOptions;
  readonly #salt: AuditSalt;

  constructor(options: RewriteOptions, salt: AuditSalt) {
    this.#options = options;
    this.#salt = salt;
  }

  /** True if none of these whole lines changes. It costs less than `rewrite` for each. */
  keepsAll(lines: Uint8Array): boolean {
    const { elideListResponses, hmacAccessor, maxLineBytes } = this.#options;
    const bytes = bufferOf(lines);
    if (bytes.length > maxLineBytes || (elideListResponses && bytes.includes(LIST))) return false;
    if (!hmacAccessor) return true;
    for (let start = 0; start < bytes.length; ) {
      const end = bytes.indexOf("\n", start + PIECE_BYTES) + 1 || bytes.length;
      if (CLEAR_ACCESSOR.test(bytes.toString("latin1", start, end))) return false;
      start = end;
    }
    return true;
  }

  /** Returns the line itself if nothing changes. */
  rewrite(line: Uint8Array): Uint8Array {
    const bytes = bufferOf(line);
    const elides = this.#options.elideListResponses && bytes.includes(LIST) && bytes.includes(RESPONSE);
    const hides = this.#options.hmacAccessor && CLEAR_ACCESSOR.test(bytes.toString("latin1"));
    const changed = elides || hides ? this.#changed(bytes, elides, hides) : line;
    return changed.length > this.#options.maxLineBytes ? shortened(bytes) : changed;
  }

  #changed(line: Buffer, elides: boolean, hides: boolean): Uint8Array {
    const record = parseRecord(line.toString("utf8"));
    if (record === undefined) return line;
    const response = record["response"] as JsonRecord | undefined;
    let altered = false;
    if (elides && typeof response?.["data"] === "object" && response["data"] !== null) {
      response["data"] = elidedList(response["data"] as JsonRecord);
      altered = true;
    }
    if (hides) {
      const { auth, request } = record as { auth?: JsonRecord; request?: JsonRecord };
      const places = [auth, request, response?.["auth"], response?.["wrap_info"]] as (JsonRecord | undefined)[];
      for (const place of places) altered = this.#hideAccessors(place) || altered;
    }
    if (!altered) return line;
    return lineOf(`${JSON.stringify(record).slice(0, -1)},"original":"${originalOf(line)}"}`);
  }

  #hideAccessors(place: JsonRecord | undefined): boolean {
    let altered = false;
    for (const name of ACCESSORS) {
      const value = place?.[name];
      if (place === undefined || typeof value !== "string" || /^(?:hmac-sha256:|redacted$)/.test(value)) continue;
      place[name] = this.#salt.hash(value);
      altered = true;
    }
    return altered;
  }
}

/** The rest of a record that is too long for a message: its subject, and where to find the complete record. */
function shortened(line: Buffer): Uint8Array {
  const text = line.toString("utf8", 0, line.length - 1);
  const link = parseLink(text);
  const record = parseRecord(text);
  if (link === undefined || record === undefined) return line.subarray(0, 0);
  const { id = "", operation = "", path = "" } = (record["request"] ?? {}) as Record<string, string>;
  return lineOf(
    `{"time":${quote(String(record["time"]))},"type":${quote(String(record["type"]))},"shortened":true,` +
      `"request":{"id":${quote(id)},"operation":${quote(operation)},"path":${quote(path.slice(0, 512))}},` +
      `"seq":${link.seq},"stream":"${link.stream}","prev":"${link.prev}","original":"${originalOf(line)}"}`,
  );
}

function originalOf(line: Buffer): string {
  return lineHash(line.subarray(0, -1));
}

function lineOf(json: string): Uint8Array {
  return Buffer.from(`${onOneLine(json)}\n`);
}
