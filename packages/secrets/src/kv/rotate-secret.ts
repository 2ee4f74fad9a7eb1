/**
 * Gives one key of a secret a new value. With a webhook, the value is committed as pending, offered to the receiver, and
 * becomes a version only after the receiver has accepted it.
 */
import { isDeepStrictEqual } from "node:util";
import {
  type DelegatedWork,
  type EngineTransactions,
  encodeJson,
  type JobKind,
  LogicalError,
  type LogicalStorage,
  mergePatch,
  OutsideChange,
  parseJson,
  type RequestContext,
  type Rotatable,
  type RowReader,
  randomPassword,
  refused,
  rotatePassword,
  rotationFreeMs,
  type StandingContext,
  sendWebhook,
  type Wait,
  type WebhookFailure,
} from "@strongroom/logical";
import { present, toHex } from "@strongroom/runtime";
import { readableVersion } from "./find-version.ts";
import { KvRows, storedMetadata } from "./kv-rows.ts";
import { STOPPED_CHECK_MS } from "./ownership.ts";
import { whyStopped } from "./rotation-access.ts";
import { dueMsOf, ROTATIONS, type RotationRow } from "./rotation-row.ts";
import { checkSize } from "./size.ts";
import { type NewVersion, writeVersion } from "./write-version.ts";

type Writer = Pick<RequestContext, "storage" | "mount" | "nowMs" | "client">;
type Client = NonNullable<Writer["client"]>;
type Work = EngineTransactions & DelegatedWork;
type IsWanted = (row: RotationRow, storage: LogicalStorage) => boolean;

const SCHEDULER = { displayName: "rotation", entityId: "" };

/** The rotation of a deleted secret looks this often whether the secret is back. */
const DELETED_CHECK_MS = 3_600_000;
/** A secret that needs attention stays this close to the start of the scheduler's index, where `sys/expiring` finds it. */
const OVERDUE_CHECK_MS = 86_400_000;

/** A call that is still open after this time has probably lost its node. Repeating it does no harm. */
const TAKEOVER_MS = 10_000;

export const ROTATION_JOB: JobKind = {
  rows: ROTATIONS.folder,
  // A write of the secret does not plan its due date again, so that it costs nothing. The job moves when it is due.
  plan(storage, name, nowMs) {
    const row = ROTATIONS.read(storage, name);
    if (row === undefined) return undefined;
    const lane = row.webhook === undefined ? "" : new URL(row.webhook.url).origin;
    const dueMs = nextAttemptMs(storage, name, row);
    // A rotation that has failed on request, or whose key was overwritten, is listed however far off the next one is.
    const isListed = row.error !== undefined || row.overwrittenMs !== undefined;
    return { dueMs: isListed && !row.pending && dueMs > nowMs ? 0 : dueMs, lane };
  },
  subject(storage, name, nowMs) {
    const [row, metadata] = [ROTATIONS.read(storage, name), storedMetadata(storage, name)];
    if (row === undefined || (readableVersion(metadata, nowMs) === undefined && !row.pending)) return undefined;
    const paths = [`data/${name}`, `metadata/${name}`, `rotation/${name}`] as const;
    if (row.overwrittenMs !== undefined && row.error === undefined) {
      return {
        paths,
        dueMs: row.overwrittenMs,
        detail: "a write has changed the key that its webhook owns: rotate it",
      };
    }
    return row.key === ""
      ? { paths, dueMs: dueMsOf(row, metadata) }
      : { paths, error: row.error, rotatedAt: `rotate/${name}` };
  },
  isLocal: (storage, name) => ROTATIONS.read(storage, name)?.webhook === undefined,
  async run(work, name) {
    const { row, isDeleted } = await work.read((storage) => ({
      row: ROTATIONS.read(storage, name),
      isDeleted: readableVersion(storedMetadata(storage, name), work.nowMs()) === undefined,
    }));
    if (row === undefined) return undefined;
    if (row.key === "") return work.nowMs() + OVERDUE_CHECK_MS;
    const dueMs = await work.read((storage) => nextAttemptMs(storage, name, row));
    if (dueMs > work.nowMs()) return Math.min(dueMs, work.nowMs() + OVERDUE_CHECK_MS);
    if (isDeleted && !row.pending) return work.nowMs() + Math.min(DELETED_CHECK_MS, row.periodSeconds * 1000);
    try {
      await rotateSecret(work, name, (now, storage) => nextAttemptMs(storage, name, now) <= work.nowMs());
      return undefined;
    } catch (error) {
      if (error instanceof WebhookStoppedError) return work.nowMs() + STOPPED_CHECK_MS;
      throw error;
    }
  },
};

/** The webhook has not confirmed the value. The message holds nothing of the response. */
class WebhookError extends LogicalError {
  readonly outcome: WebhookFailure["outcome"];

  constructor({ outcome, reason }: WebhookFailure) {
    super("external_error", `the webhook has not accepted the new value: ${reason}`);
    this.outcome = outcome;
  }
}

class WebhookStoppedError extends LogicalError {
  constructor(reason: string) {
    super("invalid_request", `the rotation's webhook is stopped: ${reason}. Adopt, replace or remove the webhook`);
  }
}

/** Rotates the secret, if the transaction that begins the rotation finds it wanted. Throws `LogicalError`. */
export async function rotateSecret(
  work: Work,
  name: string,
  isWanted: IsWanted,
  client: Client = SCHEDULER,
): Promise<void> {
  const seen = await work.read((storage) => ROTATIONS.read(storage, name));
  if (seen === undefined) return;
  const step = {
    actor: client.displayName,
    entityId: client.entityId,
    operation: "patch",
    path: `data/${name}`,
  } as const;
  const { webhook } = seen;
  const stopped =
    webhook && (await work.readAs(webhook.delegation, (_storage, mandate) => whyStopped(mandate, work.mount, name)));
  if (stopped === undefined) return work.audited(step, () => rotate(work, name, { seen, isWanted, client }));
  if (seen.pending !== undefined && rotationFreeMs(stateOf(seen), TAKEOVER_MS) <= work.nowMs()) {
    await work.audited({ ...step, actor: SCHEDULER.displayName, entityId: "" }, () =>
      work.write((storage) => {
        const row = ROTATIONS.read(storage, name);
        if (isDeepStrictEqual(row, seen))
          commitPending({ storage, mount: work.mount, nowMs: work.nowMs() }, name, seen);
      }),
    );
  }
  throw new WebhookStoppedError(stopped);
}

/**
 * Makes a version of the value that a webhook may have applied, since the webhook cannot be asked again. Otherwise the
 * only valid password could be lost. Throws `LogicalError` if the secret is deleted.
 */
export function commitPending(context: StandingContext, name: string, row: RotationRow): void {
  if (row.pending !== undefined) storeValue({ ...context, client: SCHEDULER }, name, row, row.pending.value);
}

async function rotate(
  work: Work,
  name: string,
  { seen, isWanted, client }: { readonly seen: RotationRow; readonly isWanted: IsWanted; readonly client: Client },
): Promise<void> {
  const writer = (storage: LogicalStorage): Writer => ({ storage, mount: work.mount, nowMs: work.nowMs(), client });
  const begins = (row: RotationRow | undefined, storage: LogicalStorage): row is RotationRow => {
    if (row === undefined || !isWanted(row, storage)) return false;
    if (row.key !== "" && row.passwordPolicy === seen.passwordPolicy && !row.webhook === !seen.webhook) return true;
    throw justChanged();
  };
  try {
    const value = seen.pending?.value ?? (await newValue(work, seen));
    if (seen.webhook === undefined) {
      return await work.write((storage) => {
        const row = ROTATIONS.read(storage, name);
        if (begins(row, storage)) storeValue(writer(storage), name, row, value);
      });
    }
    await rotatePassword(work, throughWebhook(work, name, client), {
      password: value,
      isWanted: (row, storage) => {
        if (!begins(row, storage)) return false;
        // The receiver gets no value that cannot become a version.
        checkSize(versionWith(writer(storage), name, row, value).json);
        return true;
      },
    });
  } catch (error) {
    const isFailure = error instanceof LogicalError && !(error instanceof WebhookStoppedError);
    if (isFailure && error.code !== "overloaded") await recordError(work, name, error.message);
    throw error;
  }
}

function justChanged(): LogicalError {
  return new LogicalError("overloaded", "the rotation was just changed: try again", { fromState: true });
}

function nextAttemptMs(storage: RowReader, name: string, row: RotationRow): number {
  const dueMs = row.pending || row.isRequested ? 0 : dueMsOf(row, storedMetadata(storage, name));
  return Math.max(dueMs, rotationFreeMs(stateOf(row), TAKEOVER_MS));
}

function stateOf({ pending, busyUntilMs = 0 }: RotationRow): ReturnType<Rotatable<RotationRow>["stateOf"]> {
  return { pending: pending?.value, busyUntilMs };
}

async function newValue(work: EngineTransactions, { passwordPolicy }: RotationRow): Promise<string> {
  return passwordPolicy === "" ? randomPassword(work.entropy) : work.generatePassword(passwordPolicy);
}

function throughWebhook(work: Work, name: string, client: Client): Rotatable<RotationRow> {
  const { mount } = work;
  const newId = `msg_${toHex(work.entropy.bytes(16))}`;
  let isSent = false;
  let mayBeApplied = false;
  const offer = async ({ webhook: claimed, key, pending }: RotationRow, value: string, wait: Wait): Promise<void> => {
    const webhook = present(claimed, "the claim has checked the webhook");
    const { delegation, url } = webhook;
    const metadata = new Map([["destination", new URL(url).origin]]);
    await work.audited(
      { actor: "webhook", operation: "read", path: `data/${name}`, delegation, metadata },
      async () => {
        await work.readAs(delegation, (storage, mandate) => {
          const stopped = whyStopped(mandate, mount, name);
          if (stopped !== undefined) throw new WebhookStoppedError(stopped);
          if (!isDeepStrictEqual(ROTATIONS.read(storage, name)?.webhook, webhook)) throw justChanged();
        });
        const call = {
          id: pending?.id ?? newId,
          presentMs: work.presentMs(),
          body: { path: mount.path + name, key, value },
        };
        isSent = true;
        const failure = await sendWebhook(webhook, call, wait);
        if (failure === undefined) return;
        mayBeApplied = failure.outcome === "failed";
        throw new WebhookError(failure);
      },
    );
  };
  return {
    read: (storage) => ROTATIONS.read(storage, name),
    takeoverMs: TAKEOVER_MS,
    stateOf,
    // A receiver that has failed is done with the call, so the claim ends. The value stays for the next attempt.
    hold(storage, row, { pending, busyUntilMs }) {
      const value = mayBeApplied ? row.pending?.value : pending;
      const id = row.pending?.id ?? newId;
      ROTATIONS.write(storage, name, { ...row, busyUntilMs, pending: value === undefined ? undefined : { value, id } });
    },
    confirm: (storage, row, { password, busyUntilMs, nowMs }) =>
      storeValue({ storage, mount, nowMs, client }, name, { ...row, busyUntilMs }, password),
    set: (row, value, wait) =>
      new OutsideChange(
        () => offer(row, value, wait),
        (error) => !isSent || (error instanceof WebhookError && error.outcome !== "silent"),
      ),
    // Only the receiver's answer can tell, so the value is offered again.
    meanwhile: "current",
  };
}

export function storeValue(context: Writer, name: string, row: RotationRow, value: string): void {
  const version = versionWith(context, name, row, value);
  writeVersion(context, version);
  const done = { sinceMs: context.nowMs, version: version.metadata.currentVersion + 1 };
  ROTATIONS.write(context.storage, name, {
    ...row,
    ...done,
    pending: undefined,
    isRequested: undefined,
    error: undefined,
    overwrittenMs: undefined,
  });
}

/** The current version with the new value. The transaction guards that version, so no write of a client is lost. */
function versionWith(context: Writer, name: string, { key }: RotationRow, value: string): NewVersion {
  const rows = KvRows.of(context);
  const metadata = rows.metadata(name);
  const current = readableVersion(metadata, context.nowMs);
  if (metadata === undefined || current === undefined) {
    throw refused("the current version of the secret is deleted or destroyed: undelete it, or write a new one");
  }
  const json = mergePatch(rows.document(name, current), parseJson(encodeJson(new Map([[key, value]]))).root);
  return { key: name, json, metadata, operation: "data-patch", how: "rotate" };
}

function recordError(work: EngineTransactions, name: string, error: string): Promise<void> {
  return work.write((storage) => {
    const row = ROTATIONS.read(storage, name);
    if (row !== undefined && row.error !== error) ROTATIONS.write(storage, name, { ...row, error });
  });
}
