import type { BackupHost } from "@strongroom/core/node";
import { LogicalError } from "@strongroom/logical";
import { NO_BYTES } from "@strongroom/runtime";

const refuse = (): Promise<never> =>
  Promise.reject(new LogicalError("invalid_request", "this node reads no snapshots"));

/** A test node has no snapshot format, and writes no files. The tests of backups start real servers. */
export const NO_BACKUP_HOST: BackupHost = {
  log: {
    read: refuse,
    keepAfter: async () => {},
    positionAfter: (position) => position,
    sign: () => ({ keyId: 0, mac: NO_BYTES }),
    verify: () => true,
  },
  reader: { peek: refuse },
  checkPath() {
    throw new LogicalError("invalid_request", "this node writes no files");
  },
  roomIn: async () => 0,
  tryStore: async () => {},
  verify: refuse,
  load: refuse,
  loadMoment: refuse,
  drill: refuse,
  rows: refuse,
  unload: async () => {},
  sweep: async () => {},
};
