import type { Commands } from "../../../command.ts";

export const RAFT_COMMANDS: Commands = {
  "operator raft autopilot get-config": {
    summary: "Show the autopilot configuration",
    load: async () => (await import("./autopilot-get-config.ts")).operatorRaftAutopilotGetConfig,
  },
  "operator raft autopilot set-config": {
    summary: "Change the autopilot configuration",
    load: async () => (await import("./autopilot-set-config.ts")).operatorRaftAutopilotSetConfig,
  },
  "operator raft autopilot state": {
    summary: "Show the members' health",
    load: async () => (await import("./autopilot-state.ts")).operatorRaftAutopilotState,
  },
  "operator raft demote": {
    summary: "Make a voter a learner",
    load: async () => (await import("./raft-member-command.ts")).operatorRaftDemote,
  },
  "operator raft hold done": {
    summary: "Take tasks off the list of a restore",
    load: async () => (await import("./hold-done.ts")).operatorRaftHoldDone,
  },
  "operator raft hold reconcile": {
    summary: "Repeat the revocations since the backup",
    load: async () => (await import("./hold-reconcile.ts")).operatorRaftHoldReconcile,
  },
  "operator raft hold release": {
    summary: "Let a restored cluster revoke and rotate",
    load: async () => (await import("./hold-release.ts")).operatorRaftHoldRelease,
  },
  "operator raft hold status": {
    summary: "Show what a restored cluster holds back",
    load: async () => (await import("./hold-status.ts")).operatorRaftHoldStatus,
  },
  "operator raft join-token": {
    summary: "Create a token for a new node",
    load: async () => (await import("./join-token.ts")).operatorRaftJoinToken,
  },
  "operator raft list-peers": {
    summary: "List the cluster's members",
    load: async () => (await import("./list-peers.ts")).operatorRaftListPeers,
  },
  "operator raft promote": {
    summary: "Make a learner a voter",
    load: async () => (await import("./raft-member-command.ts")).operatorRaftPromote,
  },
  "operator raft read-leases disable": {
    summary: "Make every read ask a majority",
    load: async () => (await import("./read-leases.ts")).operatorRaftReadLeasesDisable,
  },
  "operator raft read-leases enable": {
    summary: "Let voters answer reads alone",
    load: async () => (await import("./read-leases.ts")).operatorRaftReadLeasesEnable,
  },
  "operator raft read-leases status": {
    summary: "Show which nodes hold a read lease",
    load: async () => (await import("./read-leases.ts")).operatorRaftReadLeasesStatus,
  },
  "operator raft recover": {
    summary: "Make a new cluster of the best survivor",
    load: async () => (await import("./recover.ts")).operatorRaftRecover,
  },
  "operator raft remove-peer": {
    summary: "Remove a member from the cluster",
    load: async () => (await import("./remove-peer.ts")).operatorRaftRemovePeer,
  },
  "operator raft snapshot drill": {
    summary: "Prove that a backup decrypts",
    load: async () => (await import("./snapshot-drill.ts")).operatorRaftSnapshotDrill,
  },
  "operator raft snapshot inspect": {
    summary: "Verify a snapshot and show its metadata",
    load: async () => (await import("./snapshot-inspect.ts")).operatorRaftSnapshotInspect,
  },
  "operator raft snapshot list": {
    summary: "List the backups in a folder or bucket",
    load: async () => (await import("./snapshot-list.ts")).operatorRaftSnapshotList,
  },
  "operator raft snapshot load": {
    summary: "Load a backup to recover secrets from it",
    load: async () => (await import("./snapshot-load.ts")).operatorRaftSnapshotLoad,
  },
  "operator raft snapshot restore": {
    summary: "Start a new cluster from a snapshot",
    load: async () => (await import("./snapshot-restore.ts")).operatorRaftSnapshotRestore,
  },
  "operator raft snapshot save": {
    summary: "Save a snapshot of the cluster",
    load: async () => (await import("./snapshot-save.ts")).operatorRaftSnapshotSave,
  },
  "operator raft snapshot take": {
    summary: "Take a scheduled backup now",
    load: async () => (await import("./snapshot-take.ts")).operatorRaftSnapshotTake,
  },
  "operator raft snapshot unload": {
    summary: "Remove a loaded backup",
    load: async () => (await import("./snapshot-unload.ts")).operatorRaftSnapshotUnload,
  },
  "operator raft transfer-leader": {
    summary: "Transfer leadership to another node",
    load: async () => (await import("./raft-member-command.ts")).operatorRaftTransferLeader,
  },
};
