/** The snapshots that replicas exchange. An unsealed node signs and verifies them; a sealed one can do neither. */
import { utf8 } from "@strongroom/runtime";
import type { Table } from "@strongroom/storage";
import { SnapshotSink } from "../snapshot/sink.ts";
import { SnapshotSource } from "../snapshot/source.ts";
import type { ReceivedSnapshot } from "../snapshot/types.ts";
import type { CommandAuthenticator } from "../state/authenticator.ts";
import type { AuthenticatorGate } from "./authenticator-gate.ts";
import type { ReplicaShellOptions, ReplicaShellParts } from "./shell-options.ts";

export class SignedSnapshots {
  readonly #options: ReplicaShellOptions;
  readonly #parts: ReplicaShellParts;
  readonly #gate: AuthenticatorGate;

  constructor(options: ReplicaShellOptions, parts: ReplicaShellParts, gate: AuthenticatorGate) {
    this.#options = options;
    this.#parts = parts;
    this.#gate = gate;
  }

  source(table: Table): SnapshotSource {
    const { snapshotSigner } = this.#parts;
    const signer = this.#gate.isOpen ? snapshotSigner : undefined;
    return new SnapshotSource(table.snapshot(), {
      clusterId: utf8(this.#options.clusterId() ?? ""),
      nodeId: this.#options.id,
      ...(signer === undefined ? {} : { signer }),
    });
  }

  async buildGeneration(content: AsyncIterable<Uint8Array>): Promise<ReceivedSnapshot> {
    const { generations, snapshotAuthenticator } = this.#parts;
    const authenticator: CommandAuthenticator = {
      verify: (...args) => (this.#gate.isOpen ? snapshotAuthenticator.verify(...args) : "sealed"),
    };
    const clusterId = utf8(this.#options.clusterId() ?? "");
    const sink = new SnapshotSink({ clusterId }, { generations, authenticator });
    try {
      for await (const chunk of content) await sink.write(chunk);
      return await sink.finish();
    } catch (error) {
      await sink.abort();
      throw error;
    }
  }
}
