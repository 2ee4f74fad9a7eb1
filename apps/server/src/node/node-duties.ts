/** The duties that one worker performs for its whole node. */

import { join } from "node:path";
import type { AuditLog } from "@strongroom/audit";
import { SharedCommandAuthenticator } from "@strongroom/barrier";
import {
  AddressKeeper,
  Autopilot,
  CheckpointKeeper,
  DEFAULT_AUTOPILOT,
  DEFAULT_CHECKPOINTS,
  DEFAULT_LOG_TRIMMING,
  DEFAULT_VERSION_KEEPING,
  demotedNodeKey,
  JOIN_METHOD,
  LogTrimmer,
  type MembershipManager,
  NodeWalDisk,
  StateProver,
  serveAttestations,
  VersionKeeper,
} from "@strongroom/cluster";
import { type Core, currentAutopilotSettings, freshMemberUnsealSettings } from "@strongroom/core";
import { asError, type PeriodicDuty, utf8 } from "@strongroom/runtime";
import { nodeRandom } from "@strongroom/runtime/node";
import { isStaticSeal } from "@strongroom/seal";
import { localRow } from "@strongroom/storage";
import { AutoUnseal } from "../seal/auto-unseal.ts";
import { JoinOpening } from "../seal/join-opening.ts";
import { unsealAgain } from "../seal/kept-root-key.ts";
import { KEY_CHANGE_METHOD, KeyServiceDuty } from "../seal/key-service-duty.ts";
import { MemberUnsealing } from "../seal/member-unsealing.ts";
import type { NodeSealGate } from "../seal/node-seal-gate.ts";
import { SealHost, type SealHostParts } from "../seal/seal-host.ts";
import { StaticKeyDuty } from "../seal/static-key-duty.ts";
import { certificateHostsOf } from "../wiring/certificate-hosts.ts";
import { HttpsCertifier, serveCertificates } from "../wiring/https-certifier.ts";
import { joinAuthority } from "../wiring/join-authority.ts";
import { NodeDirectory } from "../wiring/node-directory.ts";
import { withMemberNames } from "./member-names.ts";
import { serveChains } from "./member-surveys.ts";
import { MemberTrials } from "./member-trials.ts";
import type { WorkerHostParts } from "./worker-parts.ts";

interface DutyParts
  extends WorkerHostParts,
    Pick<SealHostParts, "store" | "cluster" | "barrier" | "identity" | "self" | "keyServices"> {
  readonly core: Core;
  readonly manager: MembershipManager;
  readonly seal: NodeSealGate;
  readonly auditLog: AuditLog;
  /** Returns the certificates that the HTTP listeners serve now, as PEM. */
  readonly listenerChains: () => readonly string[];
}

/**
 * The work of the first worker for the whole node: its seal and admitting nodes, and on the leader promoting them and
 * running background work.
 */
export async function startDuties(parts: DutyParts): Promise<() => Promise<void>> {
  const { store, cluster, barrier, manager, self, keyServices, clock, timers, entropy } = parts;
  const nodes = await NodeDirectory.open(store, parts.logger);
  const logger = withMemberNames(parts.logger, () => nodes.nodes);
  const staticKeys = new StaticKeyDuty({ ...parts, nodes, renewSeal: (isDue) => host.renewSeal(isDue) });
  const autoUnseal = new AutoUnseal({
    random: nodeRandom,
    ...parts,
    open: (rootKey) => host.open(rootKey).then(() => staticKeys.settle()),
  });
  const host: SealHost = new SealHost({
    ...parts,
    nodes,
    prover: new StateProver({
      store,
      client: cluster,
      openLog: () => new NodeWalDisk(join(parts.settings.dataDirectory, "wal")),
      logger,
    }),
    problem: () => autoUnseal.problem,
    sealNode: () => parts.seal.takeKeysAway(),
    recordStep: (step) => parts.auditLog.ceremony(step),
    logger,
  });
  await host.announce();
  const authenticator = new SharedCommandAuthenticator(parts.keys);
  serveAttestations({
    store,
    client: cluster,
    signer: { sign: (message) => (barrier.sealed ? undefined : authenticator.sign(message, "snapshot")) },
  });
  const { clusterAddress, apiAddress, grpcAddress } = self;
  const common = { store, client: cluster, isOpen: () => !barrier.sealed, clock, timers, logger };
  const signer = { sign: (message: Uint8Array) => authenticator.sign(message, "checkpoint") };
  const certifier = { ...common, cluster, barrier, nodes, entropy };
  serveCertificates(certifier);
  const { certificateHosts, dataDirectory: directory } = parts.settings;
  const autopilot = new Autopilot(DEFAULT_AUTOPILOT, {
    ...common,
    manager,
    mayLead: () => store.isLeaderNode(),
    config: () => currentAutopilotSettings(store, barrier),
    isDemoted: (nodeId) => localRow(store, demotedNodeKey(nodeId)) !== undefined,
  });
  const keyServiceDuty = new KeyServiceDuty({
    ...common,
    barrier,
    keyServices,
    renewSeal: () => host.renewSeal((seal) => !isStaticSeal(seal)),
    metrics: parts.metrics,
  });
  cluster.serve(KEY_CHANGE_METHOD, async (_payload, { nodeId }) =>
    utf8(String((nodeId === store.nodeId ? await keyServiceDuty.isKeyChanging() : undefined) ?? "")),
  );
  const duties: readonly PeriodicDuty[] = [
    ...(certificateHosts === undefined
      ? []
      : [
          new HttpsCertifier({
            ...certifier,
            directory,
            hosts: certificateHostsOf(certificateHosts, parts),
            onCertificate: () => parts.onHttpsCertificate?.(),
          }),
        ]),
    new CheckpointKeeper(DEFAULT_CHECKPOINTS, { ...common, signer }),
    new VersionKeeper(DEFAULT_VERSION_KEEPING, common),
    new AddressKeeper({ ...common, addresses: { clusterAddress, apiAddress, grpcAddress } }),
    new LogTrimmer(DEFAULT_LOG_TRIMMING, common),
    new MemberTrials({
      ...parts,
      members: () => nodes.nodes,
      chainsOf: serveChains(cluster, parts.listenerChains),
      isClockWrong: async () => (await cluster.status()).wrongClock !== undefined,
    }),
    autopilot,
    keyServiceDuty,
    ...(keyServices.enabled.some(isStaticSeal) ? [staticKeys] : []),
  ];
  const authority = joinAuthority({ ...parts, nodes });
  cluster.serve(JOIN_METHOD, async (payload, caller) => {
    // Joins are rare, and their messages need the library for protobuf.
    const { JoinService } = await import("@strongroom/cluster/join-service");
    return new JoinService(authority, { entropy, logger }).handle(payload, caller).finally(() => autopilot.lookIn(0));
  });
  const opening = new JoinOpening({ ...parts, nodes, logger, open: (rootKey) => host.open(rootKey) });
  const memberUnsealing = new MemberUnsealing({
    ...parts,
    random: nodeRandom,
    nodeId: store.nodeId,
    hasKeyServices: keyServices.enabled.length > 0,
    settings: () => freshMemberUnsealSettings(store, barrier, clock),
    authenticator,
    nodes,
    open: (rootKey) => host.open(rootKey),
    record: (member) => parts.auditLog.memberUnseal(member),
    logger,
  });
  const { joinToken } = parts.settings;
  // If the node was sealed after its start, an operator did it.
  const isSealedByStart = barrier.sealed && parts.turnover.number === 0;
  const closing = new AbortController();
  const unsealByItself = (): void => {
    if (!barrier.sealed || parts.turnover.byOperator || closing.signal.aborted) return;
    void autoUnseal.run();
    void memberUnsealing.run();
  };
  if (parts.keptRootKey === undefined) unsealByItself();
  else {
    const open = (rootKey: Uint8Array): Promise<void> => host.open(rootKey);
    void unsealAgain(parts.keptRootKey, { barrier, open, signal: closing.signal, timers, logger }).then(unsealByItself);
  }
  if (joinToken !== undefined && isSealedByStart && parts.keptRootKey === undefined) {
    opening.ask(joinToken).catch((error: unknown) => logger.warn("this node stays sealed", { error: asError(error) }));
  }
  for (const duty of duties) duty.start();
  cluster.serveStatus();
  parts.core.background.start();
  return async () => {
    closing.abort();
    opening.stop();
    autoUnseal.close();
    await Promise.all([memberUnsealing, ...duties].map((duty) => duty.close()));
    host.close();
    await parts.core.background.close();
  };
}
