/** A namespace in the trash. It leaves the tree once its leases are revoked, and its rows stay under its ID. */
import type { Barrier } from "@strongroom/barrier";
import { inNamespace, type Namespace, namespaceOf, ownedBy } from "@strongroom/core/common";
import type { CoreServices, SystemContext, TrashKind } from "@strongroom/core/endpoint";
import { tokenMountOf } from "@strongroom/core/mounts";
import { SEALED } from "@strongroom/core/namespaces";
import { nameTaken, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { attachMounts } from "../mounts/trashed-mount.ts";
import { childNamed, requireFreeOfMounts } from "./namespace-name.ts";

type Services = Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "trashedNamespaces">;

/** Adds rows to the command that creates, deletes or restores a namespace. */
export type NamespaceHook = (tx: Transaction, barrier: Barrier, namespace: Namespace) => void;

interface TrashedNamespace {
  readonly id: string;
  readonly name: string;
  readonly hasSeal: boolean;
  /** The mounts that were enabled. Others lay in its own trash. */
  readonly mountUuids: readonly string[];
}

const ENDED =
  "Its tokens and leases do not return, and neither do the credentials that went with them, such as database users.";
const ADMITS = "Its auth methods admit their clients again, with the policies that they had in it.";
const IS_SEALED = "It is sealed, and its key shares unseal it.";

/** Disables the mounts of a child that the transaction marks as closing, and keeps them in the trash. */
export function trashNamespace(
  { mounts, trashedNamespaces }: Services,
  { transaction: tx, putInTrash }: Pick<SystemContext, "transaction" | "putInTrash">,
  namespace: Namespace,
): void {
  const parent = namespaceOf(tx);
  const name = namespace.path.slice(parent.path.length, -1);
  const enabled = mounts.all(tx, "read").of(namespace.id).state.mounts;
  inNamespace(tx, namespace, () =>
    mounts.change(tx, (state) => ({
      ...state,
      mounts: [],
      closing: [...state.closing, ...state.mounts, tokenMountOf(ownedBy(namespace))],
      trashed: [...state.trashed, ...state.mounts, tokenMountOf(ownedBy(namespace))],
    })),
  );
  const hasSeal = namespace.seal !== undefined;
  trashedNamespaces.add(tx, namespace.id, { parentId: parent.id, name, hasSeal });
  const value: TrashedNamespace = { id: namespace.id, name, hasSeal, mountUuids: enabled.map(({ uuid }) => uuid) };
  putInTrash?.(tx, { paths: [`namespaces/${name}`], value });
}

export function trashedNamespaceKind(services: Services, onRestore: NamespaceHook): TrashKind<TrashedNamespace> {
  const { dependencies, mounts, namespaces, trashedNamespaces } = services;
  return {
    noun: "namespace",
    along: "All its mounts, secrets, policies and identities go with it. Its tokens and leases are revoked for good.",
    restore({ transaction: tx }, { id, name, hasSeal, mountUuids }) {
      if (!trashedNamespaces.has(tx, id)) throw refused("the namespace has been erased", "cannot_return");
      namespaces.tree(tx, "write");
      const holder = childNamed(services, tx, name);
      if (holder?.closing) throw refused("the namespace's leases are still being revoked: try again", "still_deleting");
      if (holder !== undefined) throw nameTaken();
      requireFreeOfMounts(services, tx, name);
      const parent = namespaceOf(tx);
      const seal = hasSeal ? SEALED : undefined;
      const namespace = { id, path: `${parent.path}${name}/`, parent, lockHash: "", closing: false, seal };
      namespaces.attach(tx, { ...namespace, restoredAt: tx.appliedIndex });
      trashedNamespaces.remove(tx, id);
      onRestore(tx, dependencies.barrier, namespace);
      inNamespace(tx, namespace, () => {
        const [enabled, tokens] = [new Set(mountUuids), tokenMountOf(ownedBy(namespace)).uuid];
        attachMounts(
          services,
          tx,
          mounts.table(tx, "write").state.trashed.filter(({ uuid }) => enabled.has(uuid)),
        );
        mounts.change(tx, (state) => ({ ...state, trashed: state.trashed.filter(({ uuid }) => uuid !== tokens) }));
      });
      return { warnings: hasSeal ? [ADMITS, ENDED, IS_SEALED] : [ADMITS, ENDED] };
    },
    async purge(store, { id }) {
      if (await store.read((tx) => namespaces.tree(tx, "read").ownerOf({ namespaceId: id }))) return false;
      await trashedNamespaces.purge(store, id);
      return true;
    },
  };
}
