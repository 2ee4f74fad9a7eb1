/** Finds the keys that the server and the agent accept, by letting their parsers read every kind of block. */
import { knownKeys } from "@strongroom/agent/testing";
import { ObjectReader } from "@strongroom/hcl/config";
import { parseServerConfig } from "@strongroom/server/testing";

const ALL_SERVER_BLOCKS = `
storage "raft" {
  path = "/data"
  retry_join { leader_api_addr = "https://node-0:8200" }
  restore { storage_type = "aws-s3", aws_s3_bucket = "backups" }
}
backups { aws_s3_bucket = "backups" }
listener "tcp" { telemetry {} }
seal "shamir" {}
limits {}
user_lockout "all" {}
audit "file" "file" { options { file_path = "stdout" } }
initialize "name" { request "name" { operation = "read", path = "sys/mounts" } }`;

/** The beginning of the names of a block's keys, where that is not the first word of the block's name. */
const PREFIXES: Readonly<Record<string, string>> = {
  the: "",
  retry_join: "storage.retry_join.",
  restore: "storage.restore.",
  telemetry: "listener.telemetry.",
  request: "initialize.request.",
};

const READS = [
  "string",
  "boolean",
  "integer",
  "durationMs",
  "strings",
  "stringMap",
  "node",
  "blocks",
  "sections",
  "choice",
] as const;

/** Returns names such as `storage.retry_join.leader_api_addr`. */
export function serverKeys(): Set<string> {
  const keys = new Set<string>();
  const { prototype } = ObjectReader;
  const originals = Object.getOwnPropertyDescriptors(prototype);
  for (const method of READS) {
    Reflect.set(prototype, method, function (this: ObjectReader, key: string, ...rest: unknown[]): unknown {
      const [block = ""] = this.where.split(" ");
      // The reader with the bare name reads the label of a device, which is no key.
      if (this.where !== "audit") keys.add((PREFIXES[block] ?? `${block}.`) + key);
      return Reflect.apply(originals[method].value as () => unknown, this, [key, ...rest]);
    });
  }
  try {
    parseServerConfig(ALL_SERVER_BLOCKS);
  } finally {
    Object.defineProperties(prototype, originals);
  }
  return keys;
}

/** Returns names such as `auto_auth.method.mount_path`. */
export function agentKeys(): Set<string> {
  return new Set(
    [...knownKeys()].flatMap(([block, keys]) => [...keys].map((key) => (block ? `${block}.${key}` : key))),
  );
}
