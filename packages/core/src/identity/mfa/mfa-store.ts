/**
 * Multi-factor authentication of logins: the methods, the rules that say which logins need them, and the secrets of
 * entities. Every login reads the settings, so they are one row, which is cached until it changes.
 */
import { codeOf, type MountInfo, type OneTimeCodeSettings, periodAt } from "@strongroom/logical";
import { equalBytes, utf8 } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { Identity } from "../identity.ts";
import { type IdentityRows, readJson, writeJson } from "../identity-rows.ts";
import { type ApprovalLogin, isApproved, type ProviderMethod } from "./approvals.ts";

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
}

/** A login that matches one of the lists needs one of the methods. */
export interface Enforcement {
  readonly id: string;
  readonly methodIds: readonly string[];
  readonly mountAccessors: readonly string[];
  readonly mountTypes: readonly string[];
  readonly groupIds: readonly string[];
  readonly entityIds: readonly string[];
}

export interface MfaSettings {
  /** By id. */
  readonly methods: Readonly<Record<string, MfaMethod>>;
  /** By name. */
  readonly enforcements: Readonly<Record<string, Enforcement>>;
}

/** The secret that an entity shares with its authenticator app. */
export interface MfaSecret {
  /** In base64. */
  readonly secret: string;
  /** The periods whose codes were used, as far as they can still be accepted. */
  readonly usedPeriods: readonly number[];
  /** Wrong codes since the last right one, and the log time of the last. */
  readonly failures: number;
  readonly lastFailureMs: number;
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

  requirements(tx: Transaction, mount: Pick<MountInfo, "accessor" | "type">, identity: Identity): Requirements {
    const { methods, enforcements } = this.settings(tx);
    const groups = new Set(identity.templates.groups.map(({ id }) => id));
    const matching = Object.entries(enforcements).filter(
      ([, { mountAccessors, mountTypes, groupIds, entityIds }]) =>
        mountAccessors.includes(mount.accessor) ||
        mountTypes.includes(mount.type) ||
        groupIds.some((id) => groups.has(id)) ||
        (identity.entity !== undefined && entityIds.includes(identity.entity.id)),
    );
    return new Map(
      matching.map(([name, { methodIds }]) => [name, methodIds.flatMap((id) => methods[id] ?? [])] as const),
    );
  }

  secret(tx: Transaction, method: TotpMethod, entityId: string): MfaSecret | undefined {
    if (entityId === "") return undefined;
    return readJson<MfaSecret>(this.#rows.view(tx), secretPath(method.id, entityId));
  }

  setSecret(tx: Transaction, method: TotpMethod, entityId: string, secret: Uint8Array): void {
    const row: MfaSecret = {
      secret: Buffer.from(secret).toString("base64"),
      usedPeriods: [],
      failures: 0,
      lastFailureMs: 0,
    };
    writeJson(this.#rows.view(tx), secretPath(method.id, entityId), row);
  }

  deleteSecret(tx: Transaction, methodId: string, entityId: string): void {
    this.#rows.view(tx).delete(secretPath(methodId, entityId));
  }

  /**
   * The name of the first rule that the codes do not satisfy, or undefined. Counts wrong codes and used ones, so the
   * transaction must be committed in any case. Throws `ApprovalNeeded`.
   */
  unsatisfied(
    tx: Transaction,
    requirements: Requirements,
    { passcodes, nowMs, ...login }: ApprovalLogin & { readonly passcodes: Passcodes; readonly nowMs: number },
  ): string | undefined {
    const entityId = login.identity.entity?.id ?? "";
    // A code satisfies all rules that name its method, but is valid only once.
    const right = new Set<string>();
    for (const [name, methods] of requirements) {
      const method = methods.find((each) => passcodes.has(each.id) || passcodes.has(each.name));
      if (method === undefined) return name;
      if (right.has(method.id)) continue;
      const code = (passcodes.get(method.id) ?? passcodes.get(method.name) ?? "").replace(/^passcode=/, "");
      const isRight =
        method.type === "totp" ? this.#accepts(tx, method, { entityId, code, nowMs }) : isApproved(method, code, login);
      if (!isRight) return name;
      right.add(method.id);
    }
    return undefined;
  }

  #accepts(
    tx: Transaction,
    method: TotpMethod,
    { entityId, code, nowMs }: { readonly entityId: string; readonly code: string; readonly nowMs: number },
  ): boolean {
    const row = this.secret(tx, method, entityId);
    if (row === undefined) return false;
    const locked = row.failures >= method.maxAttempts;
    if (locked && nowMs - row.lastFailureMs < LOCKOUT_MS) return false;
    const settings: OneTimeCodeSettings = { ...method, secret: Buffer.from(row.secret, "base64") };
    const now = periodAt(method, nowMs);
    const periods = Array.from({ length: 2 * method.skew + 1 }, (_, i) => now - method.skew + i);
    const period = periods.find((each) => equalBytes(utf8(codeOf(settings, each)), utf8(code)));
    const used = row.usedPeriods.filter((each) => periods.includes(each));
    const accepted = period !== undefined && !used.includes(period);
    const after: MfaSecret = accepted
      ? { ...row, usedPeriods: [...used, period], failures: 0, lastFailureMs: 0 }
      : { ...row, usedPeriods: used, failures: (locked ? 0 : row.failures) + 1, lastFailureMs: Math.floor(nowMs) };
    writeJson(this.#rows.view(tx), secretPath(method.id, entityId), after);
    return accepted;
  }
}

function secretPath(methodId: string, entityId: string): string {
  return `mfa/secret/${entityId}/${methodId}`;
}
