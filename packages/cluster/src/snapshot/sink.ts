/**
 * Receives a snapshot into a generation of its own, which is unused until the log names it. After any failure the
 * written data is removed and the running state is unchanged.
 */
import { assert, equalBytes, present } from "@strongroom/runtime";
import type { TableOp } from "@strongroom/storage";
import type { CommandAuthenticator } from "../state/authenticator.ts";
import type { GenerationBuild, GenerationStore } from "../state/generation-store.ts";
import { encodeOrigin, ORIGIN_KEY, type SnapshotTrailer } from "../state/origin.ts";
import { SnapshotDamagedError, SnapshotRefusedError } from "./errors.ts";
import { SnapshotParser } from "./parser.ts";
import { snapshotMacInput } from "./payload.ts";
import type { ReceivedSnapshot, SnapshotHeader } from "./types.ts";

export interface SnapshotSinkOptions {
  /** A snapshot of another cluster is rejected; empty while this node belongs to none. */
  readonly clusterId: Uint8Array;
}

const BATCH_BYTES = 1024 * 1024;

/** Call `write` for each piece, one call at a time, then `finish`. `abort` cancels at any time. */
export class SnapshotSink {
  readonly #options: SnapshotSinkOptions;
  readonly #generations: GenerationStore;
  readonly #authenticator: CommandAuthenticator;
  readonly #parser = new SnapshotParser();
  #build: Promise<GenerationBuild> | undefined;
  #ops: TableOp[] = [];
  #opsBytes = 0;
  #ended = false;

  constructor(
    options: SnapshotSinkOptions,
    components: { readonly generations: GenerationStore; readonly authenticator: CommandAuthenticator },
  ) {
    this.#options = options;
    this.#generations = components.generations;
    this.#authenticator = components.authenticator;
  }

  /** The snapshot's header, once it was read. */
  get header(): SnapshotHeader | undefined {
    return this.#parser.header;
  }

  /**
   * Resolves when the bytes were processed and may change. Throws `SnapshotDamagedError` or `SnapshotRefusedError`;
   * then call `abort`.
   */
  async write(bytes: Uint8Array): Promise<void> {
    assert(!this.#ended, "a sink that has ended takes no more");
    const rows = this.#parser.push(bytes);
    const { header } = this.#parser;
    if (header === undefined) return;
    this.#build ??= this.#begin(header);
    const build = await this.#build;
    for (const { key, value } of rows) {
      this.#ops.push({ type: "put", key, value });
      this.#opsBytes += key.length + value.length;
      if (this.#opsBytes >= BATCH_BYTES) await this.#writeBatch(build);
    }
  }

  /**
   * Call it after the last bytes. The generation is complete and durable when this resolves; after an error call
   * `abort`.
   */
  async finish(): Promise<ReceivedSnapshot> {
    assert(!this.#ended, "a sink ends once");
    const { header, trailer } = this.#parser.finish();
    const authenticity = this.#authenticate(trailer);
    const build = await present(this.#build, "a snapshot with a header is being built");
    const { index } = header.metadata;
    this.#ops.push({ type: "put", key: ORIGIN_KEY, value: encodeOrigin({ index, chain: header.chain, trailer }) });
    await this.#writeBatch(build);
    await build.complete();
    this.#ended = true;
    return { header, trailer, generation: build.name, authenticity };
  }

  /** Removes the written data, unless `finish` has resolved. Idempotent. */
  async abort(): Promise<void> {
    if (this.#ended) return;
    this.#ended = true;
    // A build that failed to start has left nothing, and `write` has reported the reason.
    const build = await this.#build?.catch(() => undefined);
    await build?.abort();
  }

  async #begin(header: SnapshotHeader): Promise<GenerationBuild> {
    const own = this.#options.clusterId;
    if (own.length > 0 && header.clusterId.length > 0 && !equalBytes(own, header.clusterId)) {
      throw new SnapshotRefusedError("The snapshot belongs to another cluster.");
    }
    return this.#generations.build(header.metadata.index);
  }

  async #writeBatch(build: GenerationBuild): Promise<void> {
    const ops = this.#ops;
    this.#ops = [];
    this.#opsBytes = 0;
    if (ops.length > 0) await build.table.write(ops);
  }

  #authenticate(trailer: SnapshotTrailer): ReceivedSnapshot["authenticity"] {
    if (trailer.mac.length === 0) return "unsigned";
    const authenticity = this.#authenticator.verify(trailer.keyId, snapshotMacInput(trailer), trailer.mac);
    if (authenticity === "bad") {
      throw new SnapshotDamagedError(
        "The snapshot was not signed by an unsealed member of this cluster: its MAC is wrong.",
      );
    }
    return authenticity;
  }
}
