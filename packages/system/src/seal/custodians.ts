/** `sys/custodians`: the holders of the key shares, and when each last proved that a share exists. */

import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import {
  type Custodian,
  checkLabels,
  decodeCustodians,
  decodeSealRecord,
  encodeCustodians,
  type SealRecord,
} from "@strongroom/seal";
import { CUSTODIANS_KEY, SEAL_RECORD_KEY, type Transaction } from "@strongroom/storage";

export interface Custody {
  readonly record: SealRecord;
  readonly custodians: readonly Custodian[];
}

export function readCustody(tx: Transaction): Custody {
  const record = decodeSealRecord(present(tx.get(SEAL_RECORD_KEY), "an unsealed cluster has a seal").value);
  return { record, custodians: decodeCustodians(tx.get(CUSTODIANS_KEY)?.value, record) };
}

export function writeCustodians(tx: Transaction, { record, custodians }: Custody): void {
  tx.put(CUSTODIANS_KEY, 0, encodeCustodians(record.generation, custodians));
}

export function custodiansBody({ record, custodians }: Custody): JsonMembers {
  return {
    secret_shares: record.shares,
    secret_threshold: record.threshold,
    custodians: custodians.map(({ label, provenMs }, i) => ({
      share: i + 1,
      label,
      proven_at: provenMs === 0 ? "" : formatTimestamp(provenMs),
    })),
  };
}

export function custodiansPath(): SystemPath {
  return defineSystemPath({
    pattern: "custodians",
    effect: "setting",
    access: "policy",
    fields: {
      custodians: { type: "string-slice", description: "A label for each share, in their order; empty for none." },
    },
    operations: {
      read: {
        summary: "Show the custodians of the key shares.",
        handler: ({ transaction }) => ({ kind: "data", data: custodiansBody(readCustody(transaction)) }),
      },
      update: {
        summary: "Name the custodians of the key shares.",
        handler: ({ transaction }, fields) => {
          const labels = fields.get("custodians") ?? [];
          const { record, custodians } = readCustody(transaction);
          checkLabels(labels, record.shares);
          const named = custodians.map(({ provenMs }, i) => ({ label: labels[i] ?? "", provenMs }));
          writeCustodians(transaction, { record, custodians: named });
          return { kind: "data", data: custodiansBody({ record, custodians: named }) };
        },
      },
    },
    synopsis: "The custodians of the key shares.",
    description:
      "Labels appear in ceremonies, also while the cluster is sealed, so they are stored in clear text. A rekey replaces them.",
  });
}
