/** The secret IDs that a complete move brings. Their auth method stores them. */
import { type CredentialHandle, refused, type VaultSecretId } from "@strongroom/logical";
import { enabledMount, type ImportedKind, mountOf } from "./imported-kind.ts";

interface OldSecretId extends VaultSecretId {
  /** The path of the auth method, such as `auth/approle/`. */
  readonly mount: string;
}

interface SecretIdPlace {
  readonly mountUuid: string;
  readonly handle: CredentialHandle;
}

export const SECRET_IDS: ImportedKind<OldSecretId, SecretIdPlace> = {
  endsWithNamespace: true,
  presence(scope, { mountUuid, handle }) {
    const mount = enabledMount(scope, mountUuid);
    return mount?.backend.importedSecretIds?.exists(scope.services.mounts.storage(scope.tx, mount), handle)
      ? "here"
      : "absent";
  },
  hasEnded: (scope, place) => SECRET_IDS.presence(scope, place) === "absent",
  put(scope, secretId) {
    const mount = mountOf(scope, secretId.mount);
    const hooks = mount.backend.importedSecretIds;
    if (hooks === undefined) throw refused(`a mount of the type ${mount.entry.type} has no secret IDs`);
    const handle = hooks.put(scope.services.mounts.storage(scope.tx, mount), secretId, scope.move);
    return handle && { mountUuid: mount.entry.uuid, handle };
  },
  remove(scope, { mountUuid, handle }) {
    const mount = enabledMount(scope, mountUuid);
    mount?.backend.importedSecretIds?.remove(scope.services.mounts.storage(scope.tx, mount), handle);
  },
};
