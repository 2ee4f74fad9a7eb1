/**
 * Multi-factor authentication of logins: the methods, the rules that say which logins need them, and the secrets of
 * entities. Every login reads the settings, so they are one row, which is cached until it changes.
 */

import {
  codeOf,
  type MountInfo,
  type OneTimeCodeSettings,
  periodAt,
  periodsToKeep,
  refused,
  type Times,
} from "@strongroom/logical";
import { equalBytes, utf8 } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, namespaceOf } from "../../common/namespace.ts";
import type { Identity } from "../identity.ts";
import { type IdentityRows, readJson, writeJson } from "../identity-rows.ts";
import { type ApprovalLogin, isApproved, type MfaQuestion, type ProviderMethod } from "./approvals.ts";

const SETTINGS = "mfa/settings";
/** After too many wrong codes in a row, all codes of the entity are refused for this time. */
const LOCKOUT_MS = 300_000;

export type MfaMethod = TotpMethod | ProviderMethod;

export interface TotpMethod {
  readonly type: "totp";
  readonly id: string;
  /** Empty if it has none. */
  readonly name: string;
  readonly issuer: string;
  readonly periodSeconds: number;
  readonly keyBytes: number;
  readonly qrPixels: number;
  readonly algorithm: OneTimeCodeSettings["algorithm"];
  readonly digits: 6 | 8;
  /** How many periods before and after the current one are accepted. */
  readonly skew: number;
  readonly maxAttempts: number;
  /** The settings before their first change. They apply to the secrets that have none of their own. */
  readonly original?: AppSettings;
}

const SECRETS = "mfa/secret/";

/** The settings that an authenticator app keeps from its enrolment, whatever the method's are by now. */
type AppSettings = Pick<TotpMethod, "algorithm" | "digits" | "periodSeconds">;

/** A login that matches one of the lists needs one of the methods. */
export interface Enforcement {
  readonly id: string;
  readonly methodIds: readonly string[];
  readonly mountAccessors: readonly string[];
  readonly mountTypes: readonly string[];
  readonly groupIds: readonly string[];
  /** An id still applies after its entity was merged into another one. */
  readonly entityIds: readonly string[];
  /** Present if the logins of some entities need no method, whatever the lists say. */
  readonly exemptEntityIds?: readonly string[];
  /** Present if it also applies to logins in the namespaces below its own. */
  readonly inheritable?: true;
}

export interface MfaSettings {
  /** The methods by id. */
  readonly methods: Readonly<Record<string, MfaMethod>>;
  /** The enforcements by name. */
  readonly enforcements: Readonly<Record<string, Enforcement>>;
}

/** The secret that an entity shares with its authenticator app. */
export interface MfaSecret {
  /** The secret in base64. */
  readonly secret: string;
  /** The periods whose codes were used, as far as they can still be accepted. */
  readonly usedPeriods: readonly number[];
  /** Wrong codes since the last right one, and the log time of the last. */
  readonly failures: number;
  readonly lastFailureMs: number;
  /** Present if another server has enrolled the entity. */
  readonly imported?: AppSettings;
  /** Present if the entity has enrolled after a change of the method's settings. */
  readonly enrolled?: AppSettings;
}

/** What a login needs, by the name of the rule: one of the methods. */
export type Requirements = ReadonlyMap<string, readonly MfaMethod[]>;

/** The codes of a client, by id or name of the method. */
export type Passcodes = ReadonlyMap<string, string>;

export class MfaStore {
  readonly #rows: IdentityRows;

  constructor(rows: IdentityRows) {
    this.#rows = rows;
  }

  settings(tx: Transaction): MfaSettings {
    return readJson<MfaSettings>(this.#rows.view(tx), SETTINGS) ?? { methods: {}, enforcements: {} };
  }

  save(tx: Transaction, settings: MfaSettings): void {
    writeJson(this.#rows.view(tx), SETTINGS, settings);
  }

  /** An inherited enforcement has `../` before its name for each level, so that a child cannot hide it by its own. */
  requirements(tx: Transaction, mount: Pick<MountInfo, "accessor" | "type">, identity: Identity): Requirements {
    const groups = new Set(identity.templates.groups.map(({ id }) => id));
    const { entity } = identity;
    const matches = ({ mountAccessors, mountTypes, groupIds, entityIds }: Enforcement): boolean =>
      mountAccessors.includes(mount.accessor) ||
      mountTypes.includes(mount.type) ||
      groupIds.some((id) => groups.has(id)) ||
      entityIds.some((id) => id === entity?.id || entity?.mergedIds.includes(id) === true);
    const required = new Map<string, readonly MfaMethod[]>();
    for (const [level, { methods, enforcements }] of this.#levels(tx).entries()) {
      for (const [name, enforcement] of Object.entries(enforcements)) {
        if ((level > 0 && enforcement.inheritable !== true) || !matches(enforcement)) continue;
        if (entity !== undefined && enforcement.exemptEntityIds?.includes(entity.id)) continue;
        required.set(
          "../".repeat(level) + name,
          enforcement.methodIds.flatMap((id) => methods[id] ?? []),
        );
      }
    }
    return required;
  }

  /** The enforcements that cover the transaction's namespace, under the names that `requirements` gives them. */
  covering(tx: Transaction): readonly (readonly [string, Enforcement])[] {
    return this.#levels(tx).flatMap(({ enforcements }, level) =>
      Object.entries(enforcements)
        .filter(([, { inheritable }]) => level === 0 || inheritable === true)
        .map(([name, enforcement]) => ["../".repeat(level) + name, enforcement] as const),
    );
  }

  /** A method of the transaction's namespace, or one that an inheritable enforcement of an ancestor names. */
  usableMethod(tx: Transaction, id: string): MfaMethod | undefined {
    const isInherited = ({ enforcements }: MfaSettings): boolean =>
      Object.values(enforcements).some(({ inheritable, methodIds }) => inheritable === true && methodIds.includes(id));
    const owner = this.#levels(tx).find(
      (settings, level) => Object.hasOwn(settings.methods, id) && (level === 0 || isInherited(settings)),
    );
    return owner?.methods[id];
  }

  /** Gives the TOTP secrets of one entity to another. Throws `LogicalError` if both have one, unless it `replaces` them. */
  moveSecrets(
    tx: Transaction,
    { fromId, toId, replaces }: { readonly fromId: string; readonly toId: string; readonly replaces: boolean },
  ): void {
    for (const method of this.#levels(tx).flatMap(({ methods }) => Object.values(methods))) {
      if (method.type !== "totp") continue;
      const row = this.secret(tx, method, fromId);
      if (row === undefined) continue;
      if (!replaces && this.secret(tx, method, toId) !== undefined) {
        throw refused(
          `conflicting MFA config ID "${method.id}" in entity ID "${fromId}": destroy one of the secrets, or set force to keep this one`,
        );
      }
      writeJson(this.#rows.view(tx), secretPath(method.id, toId), row);
      this.deleteSecret(tx, method.id, fromId);
    }
  }

  secret(tx: Transaction, method: TotpMethod, entityId: string): MfaSecret | undefined {
    if (entityId === "") return undefined;
    return readJson<MfaSecret>(this.#rows.view(tx), secretPath(method.id, entityId));
  }

  setSecret(tx: Transaction, method: TotpMethod, entityId: string, secret: Uint8Array, imported?: AppSettings): void {
    const { algorithm, digits, periodSeconds, original } = method;
    const row: MfaSecret = {
      secret: Buffer.from(secret).toString("base64"),
      usedPeriods: [],
      failures: 0,
      lastFailureMs: 0,
      ...(imported ? { imported } : original && { enrolled: { algorithm, digits, periodSeconds } }),
    };
    writeJson(this.#rows.view(tx), secretPath(method.id, entityId), row);
  }

  /** Lists the TOTP secrets of the transaction's namespace that no other server has enrolled. */
  async ownEnrolments(tx: Transaction): Promise<readonly { readonly entityId: string; readonly methodId: string }[]> {
    const view = this.#rows.view(tx);
    const found: { entityId: string; methodId: string }[] = [];
    for (const folder of await view.list(SECRETS)) {
      const entityId = folder.slice(0, -1);
      for (const methodId of await view.list(SECRETS + folder)) {
        if (readJson<MfaSecret>(view, secretPath(methodId, entityId))?.imported === undefined)
          found.push({ entityId, methodId });
      }
      await tx.pacer.step();
    }
    return found;
  }

  deleteSecret(tx: Transaction, methodId: string, entityId: string): void {
    this.#rows.view(tx).delete(secretPath(methodId, entityId));
  }

  /**
   * The name of the first rule that the codes do not satisfy, or undefined. Counts wrong codes and used ones, so the
   * transaction must be committed in any case. Returns a question if a service must be asked first.
   */
  unsatisfied(
    tx: Transaction,
    requirements: Requirements,
    { passcodes, nowMs, presentMs, ...login }: ApprovalLogin & Times & { readonly passcodes: Passcodes },
  ): string | MfaQuestion | undefined {
    const entityId = login.identity.entity?.id ?? "";
    // A code satisfies all rules that name its method, but is valid only once.
    const right = new Set<string>();
    for (const [name, methods] of requirements) {
      const method = methods.find((each) => passcodes.has(each.id) || passcodes.has(each.name));
      if (method === undefined) return name;
      if (right.has(method.id)) continue;
      const code = (passcodes.get(method.id) ?? passcodes.get(method.name) ?? "").replace(/^passcode=/, "");
      const isRight =
        method.type === "totp"
          ? this.#accepts(tx, method, { entityId, code, nowMs, presentMs })
          : isApproved(method, code, login);
      if (typeof isRight !== "boolean") return isRight;
      if (!isRight) return name;
      right.add(method.id);
    }
    return undefined;
  }

  /** The settings of the transaction's namespace, then those of each ancestor up to the root. */
  #levels(tx: Transaction): readonly MfaSettings[] {
    const levels = [this.settings(tx)];
    for (let above = namespaceOf(tx).parent; above !== undefined; above = above.parent) {
      levels.push(inNamespace(tx, above, () => this.settings(tx)));
    }
    return levels;
  }

  #accepts(
    tx: Transaction,
    method: TotpMethod,
    { entityId, code, nowMs, presentMs }: Times & { readonly entityId: string; readonly code: string },
  ): boolean {
    const row = this.secret(tx, method, entityId);
    if (row === undefined) return false;
    const locked = row.failures >= method.maxAttempts;
    if (locked && nowMs - row.lastFailureMs < LOCKOUT_MS) return false;
    const app = row.imported ?? row.enrolled ?? method.original ?? method;
    const settings: OneTimeCodeSettings = { ...app, secret: Buffer.from(row.secret, "base64") };
    const now = periodAt(settings, presentMs());
    const periods = Array.from({ length: 2 * method.skew + 1 }, (_, i) => now - method.skew + i);
    const period = periods.find((each) => equalBytes(utf8(codeOf(settings, each)), utf8(code)));
    const used = periodsToKeep(row.usedPeriods, now - method.skew);
    const accepted = period !== undefined && !used.includes(period);
    const after: MfaSecret = accepted
      ? { ...row, usedPeriods: [...used, period], failures: 0, lastFailureMs: 0 }
      : { ...row, usedPeriods: used, failures: (locked ? 0 : row.failures) + 1, lastFailureMs: Math.floor(nowMs) };
    writeJson(this.#rows.view(tx), secretPath(method.id, entityId), after);
    return accepted;
  }
}

function secretPath(methodId: string, entityId: string): string {
  return `${SECRETS}${entityId}/${methodId}`;
}
