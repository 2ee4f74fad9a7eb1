/** The place and the size of a node's own audit records. */
import { statfsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { roomOf } from "@strongroom/storage";
import type { ServerConfig } from "../config/index.ts";

export interface AuditStreamSettings extends Omit<ServerConfig["audit"], "path"> {
  readonly directory: string;
  readonly retentionBytes: number;
}

const RETENTION_BYTES = 4 * 1024 ** 3;

/** By default the records take at most half of their volume. Retention keeps less while the disk has little room. */
export function auditSettings(
  { audit, storage }: ServerConfig,
  sizeOf: (directory: string) => number = volumeBytes,
): AuditStreamSettings {
  const { path, retentionBytes, ...rest } = audit;
  const directory = path ?? join(resolve(storage.path), "audit");
  const fittingBytes = Math.min(RETENTION_BYTES, Math.floor(sizeOf(directory) / 2));
  return { ...rest, directory, retentionBytes: retentionBytes ?? Math.max(fittingBytes, 2 * rest.segmentBytes) };
}

/** The directory may not exist yet. A file system that reports no size counts as large. */
function volumeBytes(directory: string): number {
  try {
    return roomOf(statfsSync(directory)).totalBytes || Number.POSITIVE_INFINITY;
  } catch {
    return dirname(directory) === directory ? Number.POSITIVE_INFINITY : volumeBytes(dirname(directory));
  }
}
