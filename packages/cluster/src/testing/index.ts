/** For tests of other packages and across packages: whole nodes in memory, and one replica that is stepped manually. */

export { endlessSpace } from "../disk/disk-space.ts";
export { unpackKeys } from "../port/packed.ts";
export { MemoryGenerations } from "../state/testing/memory-generations.ts";
export { MemoryNetwork } from "../transport/testing/memory-peer-transport.ts";
export { playMember, statusSupporting } from "../transport/testing/played-member.ts";
export { MemoryWalDisk } from "../wal/testing/memory-wal-disk.ts";
export { withMac } from "./forged-snapshot.ts";
export { entryOf, ManualReplica, PEER, peerCommand, SELF } from "./manual-replica.ts";
export type { Machine, TestNodeOptions } from "./nodes.ts";
export { memoryMachine, TestCluster, TestNode } from "./nodes.ts";
