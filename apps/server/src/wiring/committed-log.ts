/** Gives the archive the entries of this node's replica, and signs its files. */
import { SharedCommandAuthenticator, type SharedKeys } from "@strongroom/barrier";
import { type ClusterClient, positionAfter } from "@strongroom/cluster";
import type { BackupHost } from "@strongroom/core";
import type { Entry } from "@strongroom/raft";
import { isSigned } from "../replay/signatures.ts";

/** A keyring never loses a key, and a restore that stops before a rotation has none of the later ones. */
const FIRST_KEY_ID = 1;

export function committedLog(
  cluster: Pick<ClusterClient, "committed" | "keepCommitted">,
  keys: SharedKeys,
): BackupHost["log"] {
  const authenticator = new SharedCommandAuthenticator(keys);
  return {
    read: (index, maxBytes) => cluster.committed(index, maxBytes),
    keepAfter: (index) => cluster.keepCommitted(index),
    positionAfter: (position, entries) => positionAfter(position, entries as readonly Entry[]),
    sign: (message) => authenticator.sign(message, "snapshot", FIRST_KEY_ID),
    verify: (signature) => isSigned(keys, signature),
  };
}
