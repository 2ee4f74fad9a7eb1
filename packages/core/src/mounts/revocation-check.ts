/** Asks the engines that issue certificates for their revocations, on behalf of an auth method. */
import type { CertificateName } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, type Namespace, namespaceOf } from "../common/namespace.ts";
import type { Mounts } from "./mounts.ts";

/** Asks the mounts of the transaction's namespace and of those above it. Other tenants' mounts cost a login nothing. */
export async function askRevokers(
  mounts: Mounts,
  tx: Transaction,
  certificates: readonly CertificateName[],
): Promise<boolean> {
  for (let namespace: Namespace | undefined = namespaceOf(tx); namespace !== undefined; namespace = namespace.parent) {
    for (const { mount, factory } of mounts.revokers(tx, namespace)) {
      await tx.pacer.step();
      const storage = inNamespace(tx, namespace, () => mounts.storage(tx, mount));
      if (certificates.some((certificate) => factory.hasRevoked?.(storage, certificate))) return true;
    }
  }
  return false;
}
