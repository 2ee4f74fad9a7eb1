/** Faults that would break a promise of `docs/guarantees` about losing data or keys, or about access. */
import { type Mutant, mutantsOf } from "./mutant.ts";

const BACKUP_HOST = "apps/server/src/wiring/node-backup-host.test.ts";
const COMPLETE_IMPORT = "test/quick/transfer/complete-report.test.ts";
const KUBERNETES = "apps/kubernetes/src";

export const PROMISE_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(
    { file: "packages/core/src/backup/backup-job.ts", test: "packages/system/src/backup/backup-job.test.ts" },
    [
      ["backup-hash-ignored", "another file counts as the verified backup", 'read.digest("hex") !== sha256', "false"],
      [
        "backup-removed-early",
        "the old backup goes before the new one is verified",
        "const { bytes, sha256 } = await this.#writeAndVerify();",
        "for (const { name: old } of await this.#files.list('', this.#options.signal)) await this.#files.remove(old, this.#options.signal);\nconst { bytes, sha256 } = await this.#writeAndVerify();",
      ],
    ],
  ),
  ...mutantsOf({ file: "packages/core/src/backup/schedules.ts", test: BACKUP_HOST }, [
    [
      "backup-of-original",
      "a restored copy removes the original's backups",
      ".update(idBytes(this.timelineRow(tx).id))",
    ],
  ]),
  ...mutantsOf({ file: "apps/server/src/wiring/node-backup-host.ts", test: BACKUP_HOST }, [
    ["load-unsigned", "a snapshot without a signature is loaded", "trailer.mac.length === 0", "false"],
    ["load-forged", "a forged snapshot is loaded", "findWrongSignature(this.#parts.keys, { trailer })", "undefined"],
  ]),
  ...mutantsOf(
    { file: "packages/core/src/pipeline/snapshot-request.ts", test: "test/quick/commands/recover.test.ts" },
    [
      [
        "recover-denied-source",
        "a token copies a secret that it may not read out of a snapshot",
        "Authorization.byPath(services, tx, read)",
        "{ gate: undefined, checkParameters() {} }",
      ],
    ],
  ),
  ...mutantsOf(
    { file: "packages/cluster/src/heal/replace-table.ts", test: "apps/server/src/node/table-healing.test.ts" },
    [
      [
        "healing-drops-log",
        "a healed node forgets acknowledged entries",
        "if (termAt(wal, index) === term) {",
        "Object.assign(wal.hardState, { commit: 0 });\nif (false) {",
      ],
    ],
  ),
  ...mutantsOf({ file: "apps/server/src/node/admission.ts", test: "apps/server/src/node/supervisor.test.ts" }, [
    [
      "joiner-founds",
      "a node with a join_file starts a second cluster",
      ": joinFile !== undefined;",
      ": this.#peer !== undefined;",
    ],
  ]),
  ...mutantsOf({ file: "packages/transfer/src/report.ts", test: "test/quick/transfer/import.test.ts" }, [
    ["incomplete-called-equal", "an incomplete copy is called equal", "complete\n        ? `", "true\n        ? `"],
  ]),
  ...mutantsOf({ file: "packages/transfer/src/rows/unknown-rows.ts", test: COMPLETE_IMPORT }, [
    ["unknown-rows-dropped", "an import drops unknown rows in silence", "of unknownKinds(mount.rows, known)", "of []"],
  ]),
  ...mutantsOf({ file: `${KUBERNETES}/csi/csi.ts`, test: `${KUBERNETES}/csi/csi.test.ts` }, [
    [
      "pods-share-login",
      "a pod reads with the token of another",
      "const id = JSON.stringify(name);",
      "const id = name.account;",
    ],
  ]),
  ...mutantsOf({ file: `${KUBERNETES}/external-secrets/previous.ts`, test: `${KUBERNETES}/controller/jobs.test.ts` }, [
    [
      "takeover-generates",
      "a takeover replaces generated values",
      'if (text === undefined) return "inherited";',
      'if (text === undefined) return "edited";',
    ],
  ]),
  ...mutantsOf(
    { file: `${KUBERNETES}/push-secrets/remote-secret.ts`, test: `${KUBERNETES}/push-secrets/reconciler.test.ts` },
    [
      [
        "push-destroys",
        "a deletion cannot be undone",
        '"DELETE", this.#path',
        '"DELETE", this.#metadataPath ?? this.#path',
      ],
    ],
  ),
];
