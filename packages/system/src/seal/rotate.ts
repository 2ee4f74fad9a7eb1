/** `sys/rotate`, `sys/rotate/keyring`, their settings and `sys/key-status`: the key that encrypts new rows. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import {
  keyUse,
  MAX_OPERATIONS,
  MIN_OPERATIONS,
  readRotationSettings,
  rotateKeyring,
  writeRotationSettings,
} from "@strongroom/core/node";
import { formatTimestamp, invalid } from "@strongroom/logical";

const DAY_SECONDS = 86_400;

/** Vault's names, and those that OpenBao's clients use. */
const ROTATE_PATTERNS = ["rotate", "rotate/keyring"];
const CONFIG_PATTERNS = ["rotate/config", "rotate/keyring/config"];

export function rotatePaths({ dependencies: { barrier } }: Pick<CoreServices, "dependencies">): readonly SystemPath[] {
  return ROTATE_PATTERNS.map((pattern) =>
    defineSystemPath({
      pattern,
      effect: { class: "key", sameAs: "rotate" },
      access: "sudo",
      operations: {
        update: {
          summary: "Encrypt new rows with a new key.",
          handler: ({ transaction, nowMs }) => {
            rotateKeyring(transaction, barrier, nowMs);
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Rotate the keyring.",
      description:
        "Adds a data key and a key that authenticates commands. Older rows keep their keys until they are written " +
        "again; names and tokens are hashed as before. sys/rekey replaces the key shares and the root key.",
    }),
  );
}

export function rotateConfigPaths({
  dependencies: { barrier },
}: Pick<CoreServices, "dependencies">): readonly SystemPath[] {
  return CONFIG_PATTERNS.map((pattern) =>
    defineSystemPath({
      pattern,
      ...(pattern === "rotate/config" && { object: { noun: "key-rotation settings" } }),
      effect: { class: "setting", sameAs: "rotate/config" },
      access: "sudo",
      fields: {
        enabled: { type: "bool", description: "Rotate the key automatically." },
        max_operations: {
          type: "int",
          description: `Number of operations after which the key is rotated, ${MIN_OPERATIONS} to ${MAX_OPERATIONS}.`,
        },
        interval: { type: "duration", description: "Age at which the key is rotated, at least 24h; 0 for any age." },
      },
      operations: {
        read: {
          summary: "Show when the key is rotated automatically.",
          handler: ({ transaction }) => {
            const { enabled, maxOperations, intervalMs } = readRotationSettings(transaction, barrier);
            const data = { enabled, interval: intervalMs / 1000, max_operations: maxOperations };
            return { kind: "data", data };
          },
        },
        update: {
          summary: "Set when the key is rotated automatically.",
          handler: ({ transaction }, fields) => {
            const before = readRotationSettings(transaction, barrier);
            const maxOperations = fields.get("max_operations") ?? before.maxOperations;
            if (maxOperations < MIN_OPERATIONS || maxOperations > MAX_OPERATIONS) {
              throw invalid(`max_operations must be between ${MIN_OPERATIONS} and ${MAX_OPERATIONS}`);
            }
            const interval = fields.get("interval") ?? before.intervalMs / 1000;
            const intervalMs = interval === 0 ? 0 : Math.max(interval, DAY_SECONDS) * 1000;
            const enabled = fields.get("enabled") ?? before.enabled;
            writeRotationSettings(transaction, barrier, { enabled, maxOperations, intervalMs });
            return { kind: "empty" };
          },
        },
      },
      synopsis: "The automatic rotation of the keyring.",
      description: "The leader checks the age and the use of the key every five minutes.",
    }),
  );
}

export function keyStatusPath({ dependencies: { barrier } }: Pick<CoreServices, "dependencies">): SystemPath {
  return defineSystemPath({
    pattern: "key-status",
    access: "policy",
    reply: "top-level",
    operations: {
      read: {
        summary: "Show the key that encrypts new rows.",
        handler: ({ transaction }) => {
          const { term, installedMs, operations } = keyUse(transaction, barrier);
          return {
            kind: "data",
            data: { encryptions: operations, install_time: formatTimestamp(installedMs), term },
          };
        },
      },
    },
    synopsis: "The newest key of the keyring.",
    description: "The response has the key's term, its creation time, and how many commands were committed since.",
  });
}
