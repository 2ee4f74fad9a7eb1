/** `sys/move`: opens a complete move, records its proof, and cuts over. Only the root namespace has these endpoints. */
import { findImport, finishedImports, type ImportRow, SYSTEM_SCOPE, writeImport } from "@strongroom/core/common";
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import {
  CA_RULE_FIELDS,
  CaRule,
  formatTimestamp,
  invalid,
  JsonRow,
  type JsonValue,
  publicAddress,
  refused,
} from "@strongroom/logical";
import { caOverHttp, toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { withSlash } from "./bridged-mounts.ts";
import { MOVE_OPEN } from "./import-conditions.ts";
import { abandonRehearsal, closeRehearsal, type RehearsalServices, rehearsalPath } from "./rehearsal.ts";

const SOURCE_CA = new CaRule<Pick<ImportRow, "addresses" | "caCertificate">>(({ addresses, caCertificate }) =>
  addresses.map((address) => caOverHttp({ ca_cert: caCertificate }, "addresses", address)),
);

type Services = RehearsalServices;

/** The last import that has reached its end. */
interface Proof {
  readonly snapshotIndex: number;
  readonly snapshotMs: number;
  readonly provenMs: number;
  readonly mounts: readonly string[];
  /** When the old server is due to rotate each static role, in RFC 3339, by the role's path. */
  readonly rotations: Readonly<Record<string, string>>;
  /** One address for each voter of the old server. Absent if the command of 0.7.0 has imported. */
  readonly voters?: readonly string[];
  /** True once a cut-over has begun to seal the old server. */
  readonly sealing?: boolean;
}

const PROOF_PATH = "core/move-proof";
const PROOF = new JsonRow<Proof>("the proof of a move", { version: 1 });

export function completeImportPaths(services: Services): readonly SystemPath[] {
  return [statePath(services), rehearsalPath(services), proofPath(services), cutOverPath(services)];
}

function statePath(services: Services): SystemPath {
  const { namespaceKeys } = services;
  return defineSystemPath({
    pattern: "move",
    withoutTrash: "It abandons a move, which can be started again.",
    access: "sudo",
    effect: "access",
    conditions: {
      kinds: [MOVE_OPEN],
      search({ tx, add }) {
        const move = findImport(namespaceKeys, tx);
        if (move?.state === "open") add(MOVE_OPEN, { name: move.addresses[0] ?? "", sinceMs: move.openedMs });
      },
    },
    fields: {
      source: { type: "string", description: "The old server's cluster ID, a slash, and its namespace.", default: "" },
      addresses: {
        type: "comma-string-slice",
        secret: publicAddress,
        description: "The addresses of the old server's nodes.",
      },
      ca_cert: {
        type: "string",
        isCa: true,
        size: "large",
        pem: ["certificate"],
        description: "Their CA in PEM.",
        default: "",
      },
      ...CA_RULE_FIELDS,
      namespace: { type: "string", description: "The namespace that is imported into.", default: "" },
    },
    operations: {
      read: {
        summary: "Show the state of the move, and its last snapshot. With a source, refuse as a write would.",
        handler({ transaction: tx }, fields) {
          const [source, namespace] = [fields.get("source"), withSlash(fields.get("namespace"))];
          if (source !== "") continuedMove(namespaceKeys, tx, { source, namespace });
          const move = findImport(namespaceKeys, tx);
          if (move === undefined) return { kind: "not-found" };
          const proof = PROOF.read(namespaceKeys.view(tx, SYSTEM_SCOPE), PROOF_PATH);
          return { kind: "data", data: describe(move, proof) };
        },
      },
      update: {
        summary: "Open the move, and withdraw the proof of an earlier import.",
        handler({ transaction: tx, nowMs, entropy }, fields) {
          const [source, addresses] = [fields.get("source"), fields.get("addresses") ?? []];
          if (source === "" || addresses.length === 0) throw invalid("missing source or addresses");
          if (!addresses.every(isPlainAddress)) throw invalid("an address must be like https://old-vault:8200");
          const namespace = withSlash(fields.get("namespace"));
          const earlier = continuedMove(namespaceKeys, tx, { source, namespace });
          const after = { addresses, caCertificate: fields.get("ca_cert") };
          SOURCE_CA.check(fields, { before: earlier, after });
          writeImport(namespaceKeys, tx, {
            id: earlier?.id ?? toHex(entropy.bytes(8)),
            state: "open",
            source,
            addresses: [...new Set(addresses)],
            caCertificate: fields.get("ca_cert"),
            namespace,
            openedMs: earlier?.openedMs ?? Math.floor(nowMs),
            cutOverMs: 0,
          });
          namespaceKeys.view(tx, SYSTEM_SCOPE).delete(PROOF_PATH);
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Abandon the move, and discard its rehearsal.",
        handler(context) {
          const tx = context.transaction;
          if (findImport(namespaceKeys, tx)?.state === "cut-over") throw refused("the move was cut over");
          abandonRehearsal(services, context);
          writeImport(namespaceKeys, tx, undefined);
          namespaceKeys.view(tx, SYSTEM_SCOPE).delete(PROOF_PATH);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The state of a complete move.",
    description:
      "`strongroom import -complete` opens the move. The paths that take another server's tokens, secret IDs and leases work only while it is open.",
  });
}

function proofPath({ namespaceKeys }: Services): SystemPath {
  return defineSystemPath({
    pattern: "move/proof",
    access: "sudo",
    effect: "setting",
    fields: {
      snapshot_index: { type: "int", description: "The Raft index of the snapshot.", default: 0 },
      snapshot_time: {
        type: "string",
        meaning: "time",
        description: "When the snapshot was saved, in RFC 3339.",
        default: "",
      },
      mounts: { type: "string-slice", size: "body", description: "What was proven, copied and left in each mount." },
      rotations: {
        type: "kv-pairs",
        size: "body",
        description: "When the old server is due to rotate each static role, in RFC 3339, by the role's path.",
      },
      voters: { type: "string-slice", description: "One of the move's addresses for each voter of the old server." },
      sealing: { type: "bool", description: "A cut-over is sealing the old server.", default: false },
    },
    operations: {
      read: {
        summary: "Show what the last import has proven, copied and left in each mount.",
        handler({ transaction: tx }) {
          const proof = PROOF.read(namespaceKeys.view(tx, SYSTEM_SCOPE), PROOF_PATH);
          if (proof === undefined) return { kind: "not-found" };
          return { kind: "data", data: Object.fromEntries(proof.mounts.map(countsOfMount)) };
        },
      },
      update: {
        summary: "Record that an import has reached its end.",
        handler({ transaction: tx, nowMs }, fields) {
          const snapshotMs = Date.parse(fields.get("snapshot_time"));
          if (!(snapshotMs > 0)) throw invalid("snapshot_time must be a time of RFC 3339");
          const rotations = Object.fromEntries(fields.get("rotations") ?? []);
          if (Object.values(rotations).some((time) => Number.isNaN(Date.parse(time)))) {
            throw invalid("each value of rotations must be a time of RFC 3339");
          }
          if (requireImport(namespaceKeys, tx).state !== "open") throw refused("the move was cut over");
          PROOF.write(namespaceKeys.view(tx, SYSTEM_SCOPE), PROOF_PATH, {
            snapshotIndex: fields.get("snapshot_index"),
            snapshotMs,
            provenMs: Math.floor(nowMs),
            mounts: fields.get("mounts") ?? [],
            rotations,
            voters: fields.get("voters") ?? [],
            sealing: fields.get("sealing"),
          });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Record what a complete import has proven, and from which snapshot.",
    description: "The cut-over needs this record. Each import withdraws it before its first write.",
  });
}

function cutOverPath(services: Services): SystemPath {
  const { namespaceKeys } = services;
  return defineSystemPath({
    pattern: "move/cut-over",
    access: "sudo",
    effect: { class: "access", also: "move" },
    run: "effect",
    operations: {
      update: {
        summary: "Discard the rehearsal, and end the move.",
        async handler(context) {
          await closeRehearsal(services, context, {
            check(tx) {
              const proof = PROOF.read(namespaceKeys.view(tx, SYSTEM_SCOPE), PROOF_PATH);
              if (requireImport(namespaceKeys, tx).state === "open" && proof === undefined)
                throw refused("the last import has not reached its end: repeat `strongroom import -complete`");
            },
            end(tx) {
              const move = requireImport(namespaceKeys, tx);
              const cutOverMs = Math.floor(context.nowMs);
              if (move.state === "open") writeImport(namespaceKeys, tx, { ...move, state: "cut-over", cutOverMs });
            },
          });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "End a complete move, so that this cluster may take the leases.",
    description: "`strongroom cut-over` calls it once it has found no gap, and the old server sealed or stopped.",
  });
}

/** Returns the move that an import would continue, or undefined for a new one. Throws `LogicalError` if it can do neither. */
function continuedMove(
  views: Services["namespaceKeys"],
  tx: Transaction,
  { source, namespace }: Pick<ImportRow, "source" | "namespace">,
): ImportRow | undefined {
  const isSame = (move: Pick<ImportRow, "source" | "namespace">): boolean =>
    move.source === source && move.namespace === namespace;
  const earlier = findImport(views, tx);
  if (earlier?.state === "open" && !isSame(earlier))
    throw refused(`a move from ${earlier.addresses[0]} is open: cut over, or delete sys/move to abandon it`);
  if (finishedImports(views, tx).some(isSame))
    throw refused("the move from this source was cut over, and its snapshot would bring back outdated state");
  return earlier && isSame(earlier) ? earlier : undefined;
}

function requireImport(views: Services["namespaceKeys"], tx: Transaction): ImportRow {
  const move = findImport(views, tx);
  if (move === undefined) throw refused("no move is open: `strongroom import -complete` opens one");
  return move;
}

function isPlainAddress(address: string): boolean {
  const url = URL.parse(address);
  return url !== null && /^https?:$/.test(url.protocol) && url.href === url.origin + url.pathname;
}

/** Splits a line such as `secret/: secrets 2 proven, 0 copied, 0 left`. */
function countsOfMount(line: string): readonly [mount: string, counts: string] {
  const [mount = "", ...counts] = line.split("/: ");
  return [`${mount}/`, counts.join("/: ")];
}

function describe(move: ImportRow, proof: Proof | undefined): Record<string, JsonValue> {
  return {
    id: move.id,
    state: move.state,
    source: move.source,
    addresses: move.addresses,
    ca_cert: move.caCertificate,
    ...SOURCE_CA.shown(move),
    namespace: move.namespace,
    open_time: formatTimestamp(move.openedMs),
    cut_over_time: move.cutOverMs === 0 ? null : formatTimestamp(move.cutOverMs),
    proof:
      proof === undefined
        ? null
        : {
            snapshot_index: proof.snapshotIndex,
            snapshot_time: formatTimestamp(proof.snapshotMs),
            time: formatTimestamp(proof.provenMs),
            rotations: proof.rotations,
            voters: proof.voters ?? [],
            sealing: proof.sealing ?? false,
          },
  };
}
