/**
 * Answers an auth method whether an engine has revoked a certificate. A role may trust a CA for longer than the CA's mount exists,
 * so the revocations of a mount are copied to the identity store of its namespace before its rows are erased.
 */
import { hash } from "node:crypto";
import type { BarrierView } from "@strongroom/barrier";
import { type CertificateName, expiringRows, type KeptRevocation } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import { inNamespace, isBehindSeal, type Namespace, namespaceOf } from "../common/namespace.ts";
import { scopeOf } from "../common/system-scope.ts";
import { decodeJson, type IdentityRows, readJsonOnce, writeJson } from "../identity/identity-rows.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceKeys } from "../namespaces/namespace-keys.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";

const FOLDER = "kept-revocation/";
/** Jobs run by the log time, which can be ahead of the present by which certificates expire. */
const MARGIN_MS = 30 * 86_400_000;

interface SerialRow {
  readonly untilMs: number;
  /** The names of `SignerRow`s. Different CAs may use the same serial number. */
  readonly signers: readonly string[];
}

interface SignerRow {
  readonly untilMs: number;
  /** The type of the engine. */
  readonly type: string;
  readonly signer: string;
}

interface RevocationsParts {
  readonly mounts: Mounts;
  readonly namespaces: NamespaceStore;
  readonly keys: NamespaceKeys;
  readonly rows: IdentityRows;
}

export const KEPT_REVOCATION_JOBS: CoreJobKind = expiringRows(
  FOLDER,
  (_name, row) => decodeJson<SerialRow | SignerRow>(row).untilMs,
);

export class Revocations {
  readonly #parts: RevocationsParts;

  constructor(parts: RevocationsParts) {
    this.#parts = parts;
  }

  /** Asks the transaction's namespace and those above it. Other tenants' mounts cost a login nothing. */
  async isAnyRevoked(tx: Transaction, certificates: readonly CertificateName[]): Promise<boolean> {
    const { mounts, rows } = this.#parts;
    for (let namespace: Namespace | undefined = namespaceOf(tx); namespace; namespace = namespace.parent) {
      for (const { mount, revoker } of mounts.revokers(tx, namespace)) {
        await tx.pacer.step();
        const storage = inNamespace(tx, namespace, () => mounts.storage(tx, mount));
        if (certificates.some((certificate) => revoker.hasRevoked(storage, certificate))) return true;
      }
      const kept = inNamespace(tx, namespace, () => rows.view(tx));
      if (certificates.some((certificate) => this.#isKept(kept, certificate))) return true;
    }
    return false;
  }

  /** Copies the revocations of a closing mount. It may be repeated. Returns false if that must wait for the namespace's key. */
  async keep(leader: LeaderStore, mount: MountEntry): Promise<boolean> {
    const { mounts, namespaces, keys, rows } = this.#parts;
    const revoker = mounts.revokerOf(mount.type);
    if (revoker === undefined) return true;
    const namespace = await leader.read((tx) => namespaces.tree(tx, "read").ownerOf(mount));
    // The logins that could ask end with the namespace.
    if (namespace === undefined || namespace.closing) return true;
    if (isBehindSeal(namespace) || !keys.isOpen(namespace)) return false;
    const store = leader.in(namespace);
    for (let position: string | undefined = ""; position !== undefined; ) {
      const after: string = position;
      const { revocations, next } = await store.read((tx) => revoker.list(keys.view(tx, scopeOf(mount)), after));
      const valid = revocations.filter(({ notAfterMs }) => notAfterMs > store.presentMs());
      if (valid.length > 0) await store.write((tx) => write(rows.view(tx), mount.type, valid));
      position = next;
    }
    return true;
  }

  #isKept(view: BarrierView, certificate: CertificateName): boolean {
    const names = readJsonOnce<SerialRow>(view, serialPath(certificate.serial))?.signers ?? [];
    return names.some((name) => {
      const row = readJsonOnce<SignerRow>(view, signerPath(name));
      return row !== undefined && this.#parts.mounts.revokerOf(row.type)?.matches(row.signer, certificate);
    });
  }
}

function write(view: BarrierView, type: string, revocations: readonly KeptRevocation[]): void {
  for (const [signer, ofSigner] of Map.groupBy(revocations, (revocation) => revocation.signer)) {
    const name = hash("sha256", `${type}/${signer}`, "base64url");
    for (const { serial, notAfterMs } of ofSigner) {
      const known = readJsonOnce<SerialRow>(view, serialPath(serial));
      const signers = [...new Set(known?.signers).add(name)];
      writeJson(view, serialPath(serial), { untilMs: Math.max(known?.untilMs ?? 0, notAfterMs + MARGIN_MS), signers });
    }
    const knownMs = readJsonOnce<SignerRow>(view, signerPath(name))?.untilMs ?? 0;
    const untilMs = Math.max(knownMs, ...ofSigner.map(({ notAfterMs }) => notAfterMs + MARGIN_MS));
    writeJson(view, signerPath(name), { untilMs, type, signer });
  }
}

/** A foreign certificate may have a serial number of any length. */
function serialPath(serial: string): string {
  return `${FOLDER}serial-${hash("sha256", serial, "base64url")}`;
}

function signerPath(name: string): string {
  return `${FOLDER}signer-${name}`;
}
