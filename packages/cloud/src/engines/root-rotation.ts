/**
 * Replaces the credential with which a mount calls a cloud. The configuration names the surplus credential: the
 * new one, by its mark or ID, until the switch, and the old one after it. Wherever the node dies, the stored credential works
 * and a job deletes the other.
 */

import { createHash } from "node:crypto";
import {
  definePath,
  type EffectResult,
  type EngineTransactions,
  type JobContext,
  type JobKind,
  LogicalError,
  OUTSIDE_LIMIT_MS,
  type OutsideChange,
  type PathDefinition,
  type RequestContext,
  type RootCredential,
  type RowReader,
  refused,
  rootRotated,
  type SingleRow,
} from "@strongroom/logical";
import type { PresentMs } from "@strongroom/runtime";
import { boundedWork, CLAIM_MS, newMark, WORK_MS, type Work } from "./provider-calls.ts";

/** The members of a configuration that belong to its rotation. A write of the settings keeps them. */
export interface RotationState {
  readonly rotation?: Rotation | undefined;
  /** The end of the rotated credential that has this digest. */
  readonly expiry?: { readonly timeMs: number; readonly digest: string } | undefined;
}

interface Rotation {
  readonly identity: string;
  readonly busyUntilMs: number;
  /** The mark or the ID of the credential to delete. */
  readonly surplus: string;
  /** After the switch, the digest of the old credential. An operator may configure that one again. */
  readonly oldDigest?: string;
  /** The reason why the request has left the surplus credential to the job. */
  readonly error?: string;
}

interface ProviderCredential<Config> {
  readonly pattern: string;
  /** The field that holds the credential. */
  readonly field: string;
  /** The fields that a rotation needs, if they are more. */
  readonly needs?: string;
  secretOf(config: Config): string;
  /** Names the account or application that the credential belongs to. */
  identityOf(config: Config): string;
  /** Returns the provider's ID of the configured credential, and a `mark` for the new one if it cannot carry a random one. */
  find(work: Work, config: Config, nowMs: number): Promise<{ readonly id: string; readonly mark?: string }>;
  create(
    work: Work,
    config: Config,
    made: { mark: string; presentMs: PresentMs },
  ): OutsideChange<NewCredential<Config>>;
  /** Resolves when the provider accepts the credential of `config`. */
  verify(work: Work, config: Config): Promise<void>;
  /** Deletes the credential with this mark or ID. The result is false if there is none. */
  remove(work: Work, config: Config, selector: string): OutsideChange<boolean>;
}

interface NewCredential<Config> {
  /** The provider's ID of the credential. */
  readonly id: string;
  readonly change: Partial<Config>;
  readonly endMs?: number;
  readonly response: EffectResult;
}

const DAY_MS = 86_400_000;
const RETRY_MS = 50_000;
const CHANGED = "the configuration was changed during the rotation";
const OLD_NOT_DELETED = "the provider has not confirmed that the old credential is deleted: the leader tries again";

export class RootRotation<Config extends RotationState> implements RootCredential {
  readonly path: PathDefinition;
  readonly field: string;
  readonly limitMs: number = WORK_MS + 10_000;
  /** Ends an interrupted rotation, and reports it and the credential's end to `sys/expiring`. */
  readonly job: JobKind;
  readonly #row: Pick<SingleRow<Config>, "path" | "read" | "write">;
  readonly #credential: ProviderCredential<Config>;

  constructor(row: Pick<SingleRow<Config>, "path" | "read" | "write">, credential: ProviderCredential<Config>) {
    this.#row = row;
    this.#credential = credential;
    const { pattern, field } = credential;
    this.field = field;
    this.path = definePath({
      pattern,
      effect: { class: "root-rotation", also: row.path },
      fields: {},
      operations: {
        update: {
          summary: `Replace the configured ${field}. The new secret is never shown.`,
          longestMs: OUTSIDE_LIMIT_MS,
          handler: (context) => {
            const begun = this.#begin(context);
            return { kind: "effect", run: (effect) => this.#complete(effect, ...begun) };
          },
        },
      },
      synopsis: "Rotates the credential of the mount.",
      description: "The old credential is deleted when the new one works.",
    });
    this.job = {
      rows: row.path,
      limitMs: this.limitMs,
      plan: (storage) => {
        const config = row.read(storage);
        const dueMs = config?.rotation?.busyUntilMs ?? this.#endOf(config);
        return dueMs === undefined ? undefined : { dueMs };
      },
      subject: (storage) => {
        const config = row.read(storage);
        const dueMs = config?.rotation === undefined ? this.#endOf(config) : undefined;
        return {
          paths: [row.path],
          error: config?.rotation?.error,
          ...(dueMs !== undefined && { dueMs, detail: `${field} expires: write ${pattern}` }),
        };
      },
      run: (context) => this.#recover(context),
    };
  }

  check(storage: RowReader): Config {
    const config = this.#row.read(storage);
    if (config !== undefined && this.#credential.secretOf(config) !== "") return config;
    throw refused(`there is nothing to rotate: configure ${this.#credential.needs ?? this.field}`);
  }

  async rotate(context: EngineTransactions, isDue: (storage: RowReader) => boolean): Promise<void> {
    const { entropy } = context;
    const begun = await context.write(
      (storage) => isDue(storage) && this.#begin({ storage, nowMs: context.nowMs(), entropy }),
    );
    if (begun) await this.#complete(context, ...begun);
  }

  #endOf(config: Config | undefined): number | undefined {
    return config?.expiry && config.expiry.digest === this.#digestOf(config) ? config.expiry.timeMs : undefined;
  }

  #begin({ storage, nowMs, entropy }: Pick<RequestContext, "storage" | "nowMs" | "entropy">): [Config, Rotation] {
    const config = this.check(storage);
    if (config.rotation !== undefined)
      throw new LogicalError("overloaded", "a rotation has not ended: try again in a few minutes", { fromState: true });
    const identity = this.#credential.identityOf(config);
    const rotation = { identity, busyUntilMs: nowMs + CLAIM_MS, surplus: newMark(entropy) };
    this.#row.write(storage, { ...config, rotation });
    return [config, rotation];
  }

  async #complete(context: EngineTransactions, before: Config, rotation: Rotation): Promise<EffectResult> {
    const report = (error: string) =>
      this.#advance(context, rotation, (stored, held) => ({ ...stored, rotation: { ...held, error } }));
    const response = await this.#replace(context, before, rotation).catch(async (error: unknown) => {
      // The job ends the rotation, whether or not this write succeeds.
      if (error instanceof LogicalError) await report(error.message).catch(() => undefined);
      throw error;
    });
    for (const warning of response.warnings ?? []) await report(warning);
    return response;
  }

  async #replace(context: EngineTransactions, before: Config, rotation: Rotation): Promise<EffectResult> {
    const credential = this.#credential;
    const work = boundedWork(context);
    const end = () => this.#advance(context, rotation, (stored) => ({ ...stored, rotation: undefined }));
    const record = (surplus: string) =>
      this.#advance(context, rotation, (stored) => ({ ...stored, rotation: { ...rotation, surplus } }));
    const { id: oldId, mark } = await credential.find(work, before, context.nowMs()).catch(async (error: unknown) => {
      await end();
      throw error;
    });
    if (mark !== undefined && !(await record(mark))) throw refused(CHANGED);
    const { id, change, endMs, response } = await credential
      .create(work, before, { mark: mark ?? rotation.surplus, presentMs: context.presentMs() })
      .orUndone(end);
    const after = { ...before, ...change };
    if (await record(id)) await credential.verify(work, after);
    const oldDigest = this.#digestOf(before);
    const expiry = endMs === undefined ? undefined : { timeMs: endMs, digest: this.#digestOf(after) };
    const hasSwitched = await this.#advance(context, rotation, (stored) =>
      this.#digestOf(stored) === oldDigest
        ? { ...stored, ...change, expiry, rotation: { ...rotation, surplus: oldId, oldDigest } }
        : undefined,
    );
    if (!hasSwitched) {
      if (await credential.remove(work, before, id).orRepeated()) await end();
      throw refused(CHANGED);
    }
    // The client of the old credential has a token, and a server that does not know the new one yet would refuse that.
    const isOldDeleted = await credential.remove(work, before, oldId).orRepeated();
    if (isOldDeleted) await end();
    return isOldDeleted ? response : { ...response, warnings: [OLD_NOT_DELETED] };
  }

  async #recover(context: JobContext): Promise<number | undefined> {
    const config = await context.read((storage) => this.#row.read(storage));
    const abandoned = config?.rotation;
    if (config === undefined || abandoned === undefined) return context.nowMs() + DAY_MS;
    if (abandoned.busyUntilMs > context.nowMs()) return undefined;
    // The new claim keeps a slow node from storing the credential that is about to be deleted.
    const rotation = { ...abandoned, busyUntilMs: context.nowMs() + RETRY_MS };
    const isFenced = await this.#advance(context, abandoned, (stored) =>
      stored.rotation?.surplus === abandoned.surplus ? { ...stored, rotation } : undefined,
    );
    if (!isFenced) return undefined;
    if (this.#credential.identityOf(config) !== rotation.identity)
      context.warn(`the mount has other credentials now: delete ${rotation.surplus} of ${rotation.identity} by hand`);
    else if (this.#digestOf(config) !== rotation.oldDigest)
      await this.#credential.remove(boundedWork(context), config, rotation.surplus).orRepeated();
    await this.#advance(context, rotation, (stored) => ({ ...stored, rotation: undefined }));
    return undefined;
  }

  /** Stores a change, unless the claim is no longer that of `held` or `change` returns undefined. */
  #advance(
    context: EngineTransactions,
    held: Rotation,
    change: (stored: Config, rotation: Rotation) => Config | undefined,
  ): Promise<boolean> {
    return context.write((storage) => {
      const stored = this.#row.read(storage);
      if (stored?.rotation?.busyUntilMs !== held.busyUntilMs) return false;
      const changed = change(stored, stored.rotation);
      if (changed === undefined) return false;
      this.#row.write(storage, changed);
      if (this.#digestOf(changed) !== this.#digestOf(stored))
        rootRotated(storage, { nowMs: context.nowMs(), oldSecret: this.#credential.secretOf(stored) });
      return true;
    });
  }

  #digestOf(config: Config): string {
    return createHash("sha256").update(this.#credential.secretOf(config)).digest("hex");
  }
}
