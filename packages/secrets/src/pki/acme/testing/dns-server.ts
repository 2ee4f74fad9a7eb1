/** A DNS server on loopback for a whole test file. It answers queries for A and TXT records, and forwards nothing. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { afterAll, beforeAll } from "vitest";

const HEADER_BYTES = 12;
const TYPE = { a: 1, txt: 16 };

interface Zone {
  addressOf(name: string): string;
  textsOf(name: string): readonly string[];
}

/** Returns a function that gives the server's ADDRESS:PORT. */
export function dnsServer(zone: Zone): () => string {
  const socket = createSocket("udp4", (query, { port, address }) => socket.send(answer(query, zone), port, address));
  beforeAll(async () => {
    await once(socket.bind(0, "127.0.0.1"), "listening");
  });
  afterAll(() => void socket.close());
  return () => `127.0.0.1:${socket.address().port}`;
}

/** RFC 1035 §4.1. */
function answer(query: Buffer, zone: Zone): Buffer {
  const labels: string[] = [];
  let at = HEADER_BYTES;
  for (let length = query.readUInt8(at++); length > 0; length = query.readUInt8(at++)) {
    labels.push(query.toString("latin1", at, at + length));
    at += length;
  }
  const type = query.readUInt16BE(at);
  const values = recordsOf(zone, labels.join(".").toLowerCase(), type);
  // An authoritative response with one question. Each record points to the question's name and has a TTL of 0.
  const header = [...query.subarray(0, 2), 0x85, 0x80, 0, 1, 0, values.length, 0, 0, 0, 0];
  const records = values.flatMap((value) => [0xc0, HEADER_BYTES, 0, type, 0, 1, 0, 0, 0, 0, 0, value.length, ...value]);
  return Buffer.from([...header, ...query.subarray(HEADER_BYTES, at + 4), ...records]);
}

function recordsOf(zone: Zone, name: string, type: number): readonly number[][] {
  if (type === TYPE.a) return [zone.addressOf(name).split(".").map(Number)];
  return type === TYPE.txt ? zone.textsOf(name).map((text) => [text.length, ...Buffer.from(text)]) : [];
}
