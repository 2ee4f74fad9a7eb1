/**
 * Which members were unsealed recently, and from which address they called. Each unsealed member reports it to the others
 * with a MAC of the cluster's keys, so a node without them cannot claim it.
 */
import type { SharedCommandAuthenticator } from "@strongroom/barrier";
import type { ServedCaller } from "@strongroom/cluster";
import { ByteReader, ByteWriter, type Clock, ShortInputError } from "@strongroom/runtime";

export interface Sighting {
  readonly address: string;
  /** The time of the monotonic clock. */
  readonly atMs: number;
}

/** Members' clocks differ by less than this, or writes through them are refused. */
const MAX_AGE_MS = 60_000;

export class Presence {
  readonly #sightings = new Map<number, Sighting>();
  readonly #authenticator: Pick<SharedCommandAuthenticator, "sign" | "verify">;
  readonly #clock: Clock;

  constructor(authenticator: Pick<SharedCommandAuthenticator, "sign" | "verify">, clock: Clock) {
    this.#authenticator = authenticator;
    this.#clock = clock;
  }

  /** Throws `SealedError`. */
  report({ from, to }: { readonly from: number; readonly to: number }): Uint8Array {
    const atMs = Math.floor(this.#clock.wallMs());
    const { keyId, mac } = this.#authenticator.sign(reportMessage({ from, to, atMs }), "presence");
    return new ByteWriter().u64(atMs).u32(keyId).raw(mac).finish();
  }

  /** Remembers a member whose report is genuine and new. */
  hear(payload: Uint8Array, { caller, self }: { readonly caller: ServedCaller; readonly self: number }): void {
    if (caller.nodeId === undefined) return;
    const report = parseReport(payload);
    if (report === undefined || Math.abs(this.#clock.wallMs() - report.atMs) > MAX_AGE_MS) return;
    const message = reportMessage({ from: caller.nodeId, to: self, atMs: report.atMs });
    if (this.#authenticator.verify(report.keyId, message, report.mac, "presence") !== "ok") return;
    this.#sightings.set(caller.nodeId, { address: caller.remoteAddress, atMs: this.#clock.monotonicMs() });
  }

  of(nodeId: number): Sighting | undefined {
    return this.#sightings.get(nodeId);
  }
}

function reportMessage({ from, to, atMs }: Record<"from" | "to" | "atMs", number>): Uint8Array {
  return new ByteWriter().u64(from).u64(to).u64(atMs).finish();
}

function parseReport(
  payload: Uint8Array,
): { readonly atMs: number; readonly keyId: number; readonly mac: Uint8Array } | undefined {
  try {
    const reader = new ByteReader(payload);
    return { atMs: reader.u64(), keyId: reader.u32(), mac: reader.raw(reader.remaining) };
  } catch (error) {
    if (error instanceof ShortInputError) return undefined;
    throw error;
  }
}
