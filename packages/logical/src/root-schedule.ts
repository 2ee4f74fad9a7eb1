/**
 * Calls `rotate-root` on a schedule. The schedule's fields belong to the route of the mount's settings, but are stored in a
 * row of their own, `root-schedules/NAME`. So a backend only says how its credential is replaced, and calls `rootRotated` in
 * the transaction that stores the new one. The row also protects a rotated credential from a write of the first one, so
 * a rotation creates it for a mount without a schedule.
 */

import { hash } from "node:crypto";
import { type JsonValue, RawJson } from "@strongroom/json";
import type { OperationDefinition, PathDefinition } from "./backend.ts";
import type { EngineTransactions } from "./effect.ts";
import { refused, warningsOf } from "./errors.ts";
import type { Fields } from "./field.ts";
import type { JobKind } from "./job.ts";
import { noEffect, readBack } from "./lacking-field.ts";
import type { Operation } from "./operation.ts";
import { type OperationEffect, pathOfName } from "./operation-effect.ts";
import type { RequestContext } from "./request.ts";
import { type LogicalResponse, withWarnings } from "./response.ts";
import { changedTimes, nextRotationAfter, type RotationTimes } from "./rotation-times.ts";
import { NamedRows } from "./rows/named-rows.ts";
import type { LogicalStorage, RowReader } from "./storage.ts";
import { formatTimestamp } from "./timestamp.ts";
import type { TrashRule } from "./trash.ts";

/** The credential with which a mount, or one of its connections, calls another system. */
export interface RootCredential {
  /** The route `rotate-root`. Like that of the settings, it captures `name` if a mount has several credentials. */
  readonly path: PathDefinition;
  /** The field of the settings that holds the secret. */
  readonly field: string;
  /** True if this write of the settings has logged in with its secret. */
  isVerified?(fields: Fields): boolean;
  /** See `JobKind`. */
  readonly limitMs?: number;
  /** Throws `LogicalError` if the settings do not allow a rotation. */
  check(storage: RowReader, name: string): unknown;
  /** Does what the route does, if `isDue` holds in the transaction that claims the rotation. */
  rotate(context: EngineTransactions, isDue: (storage: RowReader) => boolean, name: string): Promise<unknown>;
}

interface ScheduleRow extends RotationTimes {
  readonly isDisabled: boolean;
  /** Another server still rotates the credential. */
  readonly isPaused: boolean;
  /** The last rotation, or the time at which the schedule took effect if that is later. */
  readonly sinceMs: number;
  readonly rotatedMs?: number;
  /** The digest of the secret that a client wrote last, once a rotation has replaced it. */
  readonly replacedDigest?: string | undefined;
}

const FIELDS = {
  rotation_period: {
    type: "duration",
    restricts: false,
    description: "The time between two runs of rotate-root, 5 seconds or more (default: 0, for none).",
  },
  rotation_schedule: {
    type: "string",
    meaning: "trimmed-lower-case",
    restricts: false,
    description: "The times of rotate-root in place of a period, as five fields of cron in UTC, such as 0 0 * * SAT.",
  },
  rotation_window: {
    type: "duration",
    restricts: false,
    description: "How late a rotation of rotation_schedule may begin. Later it waits for the next time; 0: no limit.",
  },
  disable_automated_rotation: {
    type: "bool",
    restricts: false,
    description: "Whether the period or schedule is kept, but starts no rotation.",
  },
  paused: {
    type: "bool",
    restricts: false,
    description: "Whether another server still follows the period or schedule, so that even rotate-root is refused.",
  },
  ...readBack({ rotation_policy: noEffect("string", "A failed rotation is always tried again.") }),
} as const;

const COMPUTED = ["last_vault_rotation", "next_vault_rotation"];

type Given = Fields<typeof FIELDS>;

const SCHEDULES = new NamedRows<ScheduleRow>({ folder: "root-schedules/", noun: "schedule", format: 1 });
/** The name of the credential in a mount that has only one. */
const ONLY = "config";
const NONE: ScheduleRow = {
  periodSeconds: 0,
  schedule: "",
  windowSeconds: 0,
  isDisabled: false,
  isPaused: false,
  sinceMs: 0,
};
/** A schedule that has missed a rotation stays this close to the start of the job index, where `sys/expiring` finds it. */
const MISSED_CHECK_MS = 86_400_000;

/** Returns the routes of the settings and of `rotate-root` with a schedule, and the job that follows it. */
export function scheduledRoot(
  settings: PathDefinition,
  credential: RootCredential,
): { readonly paths: readonly PathDefinition[]; readonly job: JobKind } {
  const write: Step = (response, context, fields) => withWarnings(response, save(context, fields, credential));
  const config = withSteps(settings, {
    create: write,
    update: write,
    read: (response, { storage, nowMs }, fields) => {
      if (response.kind !== "data" || response.data instanceof RawJson) return response;
      return { ...response, data: { ...response.data, ...shown(read(storage, nameOf(fields)), nowMs) } };
    },
    delete: (response, { storage }, fields) => {
      if (SCHEDULES.read(storage, nameOf(fields)) !== undefined) SCHEDULES.delete(storage, nameOf(fields));
      return response;
    },
  });
  const rotateRoot = withSteps(credential.path, {
    update: (response, { storage }, fields) => {
      const row = SCHEDULES.read(storage, nameOf(fields));
      // A leader of the previous release may finish this rotation, and records it only in a row that exists.
      if (row === undefined) SCHEDULES.write(storage, nameOf(fields), NONE);
      if (row?.isPaused !== true) return response;
      throw refused("the rotation is paused: end the pause with paused=false, or with `strongroom cut-over`");
    },
  });
  const { object, fields } = settings;
  const declarations = {
    fields: { ...fields, ...FIELDS },
    effect: effectOf(settings, credential),
    ...(settings.operations.delete && { trash: withSchedule(settings.trash) }),
    ...(object && { object: { ...object, computed: [...(object.computed ?? []), ...COMPUTED] } }),
  };
  return {
    paths: [{ ...config, ...declarations }, rotateRoot],
    job: jobOf(settings, credential),
  };
}

/** A `rotate-root` that has found no settings may have left a row, which must not keep the deleted one out. */
function withSchedule(rule: TrashRule = {}): TrashRule {
  return {
    ...rule,
    restore(context, deleted, captures) {
      const name = captures["name"] ?? ONLY;
      if (deleted.paths.includes(SCHEDULES.path(name))) SCHEDULES.delete(context.storage, name);
      if (rule.restore !== undefined) return rule.restore(context, deleted, captures);
      deleted.putBack();
      return [];
    },
  };
}

interface RotatedRoot {
  readonly nowMs: number;
  readonly oldSecret: string;
  readonly name?: string;
}

/** Begins the next period of a credential. The transaction that stores the new credential must call it. */
export function rootRotated(storage: LogicalStorage, { nowMs, oldSecret, name = ONLY }: RotatedRoot): void {
  const row = read(storage, name);
  const replacedDigest = row.replacedDigest ?? digestOf(oldSecret);
  SCHEDULES.write(storage, name, { ...row, sinceMs: nowMs, rotatedMs: nowMs, replacedDigest });
}

/** Returns the time of the last rotation in a mount with one credential. */
export function rootRotatedMs(storage: RowReader): number | undefined {
  return read(storage, ONLY).rotatedMs;
}

/** Runs after a handler, in its transaction. */
type Step = (response: LogicalResponse, context: RequestContext, fields: Fields) => LogicalResponse;

function withSteps(path: PathDefinition, steps: Partial<Record<Operation, Step>>): PathDefinition {
  const operations = Object.entries(path.operations).map(([operation, own]) => {
    const step = steps[operation as Operation];
    const handler: OperationDefinition["handler"] = async (context, request, fields) => {
      const response = await own.handler(context, request, fields);
      return step === undefined || response.kind === "need" ? response : step(response, context, fields);
    };
    return [operation, { ...own, handler }];
  });
  return { ...path, operations: Object.fromEntries(operations) as PathDefinition["operations"] };
}

/** A write that lets the schedule run meets the gates of `rotate-root`. */
function effectOf({ effect }: PathDefinition, { path }: RootCredential): OperationEffect {
  return {
    ...(typeof effect === "string" ? { class: effect } : effect),
    touches: ({ storage, mount }, fields, operation) => {
      if (operation !== "create" && operation !== "update") return [];
      const name = nameOf(fields);
      const before = read(storage, name);
      const after = merged(before, fields);
      const starts = isRunning(after) && !(isRunning(before) && hasTimesOf(before, after));
      return starts ? [{ operation: "update", path: mount.path + pathOfName(path.pattern, { name }) }] : [];
    },
  };
}

/** Stores the schedule of a request, and returns the warnings. Throws `LogicalError`. */
function save(context: RequestContext, fields: Fields, credential: RootCredential): readonly string[] {
  const { storage, nowMs } = context;
  const name = nameOf(fields);
  const before = read(storage, name);
  const row = withSecret(merged(before, fields), fields, credential);
  // A client that writes its settings again and again must not put the rotation off.
  const continues = isRunning(before) && before.schedule === row.schedule;
  store(storage, name, continues ? row : { ...row, sinceMs: nowMs });
  return warningsOf("The scheduled rotation", () => isRunning(row) && credential.check(storage, name));
}

/** A tool that applies its first configuration again would overwrite the only copy of the current secret. Throws `LogicalError`. */
function withSecret(row: ScheduleRow, fields: Fields, credential: RootCredential): ScheduleRow {
  const { field } = credential;
  const secret = fields.get(field);
  if (typeof secret !== "string" || secret === "") return row;
  if (digestOf(secret) === row.replacedDigest && credential.isVerified?.(fields) !== true)
    throw refused(
      `a rotation has replaced this ${field}: leave the credential out. If it works again, write another ${field} first`,
    );
  return { ...row, replacedDigest: undefined };
}

function digestOf(secret: string): string {
  return hash("sha256", secret.trim());
}

/** Throws `LogicalError`. */
function merged(before: ScheduleRow, fields: Fields): ScheduleRow {
  const given = fields as unknown as Given;
  const times = changedTimes(before, {
    periodSeconds: given.get("rotation_period"),
    schedule: given.get("rotation_schedule"),
    windowSeconds: given.get("rotation_window"),
  });
  return {
    ...before,
    ...times,
    isDisabled: given.get("disable_automated_rotation") ?? before.isDisabled,
    isPaused: hasTimes(times) && (given.get("paused") ?? before.isPaused),
  };
}

function shown(row: ScheduleRow, nowMs: number): Readonly<Record<string, JsonValue>> {
  // A date after the year 9999 has no timestamp.
  const timeOf = (timeMs = Infinity) => (timeMs < Date.UTC(10_000, 0) ? formatTimestamp(timeMs) : null);
  return {
    disable_automated_rotation: row.isDisabled,
    rotation_period: row.periodSeconds,
    rotation_schedule: row.schedule,
    rotation_window: row.windowSeconds,
    ...(hasTimes(row) && {
      last_vault_rotation: timeOf(row.rotatedMs),
      next_vault_rotation: timeOf(dueMs(row, nowMs)),
    }),
    ...(row.isPaused && { paused: true }),
  };
}

function jobOf(settings: PathDefinition, credential: RootCredential): JobKind {
  return {
    rows: SCHEDULES.folder,
    ...(credential.limitMs !== undefined && { limitMs: credential.limitMs }),
    plan(storage, name, nowMs) {
      const row = read(storage, name);
      const atMs = dueMs(row, nowMs);
      if (atMs === Infinity) return undefined;
      return { dueMs: atMs > nowMs && missedMs(row, nowMs) !== undefined ? 0 : atMs, lane: name };
    },
    subject(storage, name, nowMs) {
      const atMs = missedMs(read(storage, name), nowMs);
      const error = atMs === undefined ? undefined : `the rotation of ${formatTimestamp(atMs)} missed its window`;
      return { paths: [pathOfName(settings.pattern, { name })], error, rotatesRoot: true };
    },
    async run(context, name) {
      const dueIn = (storage: RowReader): number => dueMs(read(storage, name), context.nowMs());
      const atMs = await context.read(dueIn);
      if (atMs > context.nowMs()) return Math.min(atMs, context.nowMs() + MISSED_CHECK_MS);
      const path = pathOfName(credential.path.pattern, { name });
      await context.audited({ actor: "rotation", operation: "update", path }, async () => {
        await context.read((storage) => credential.check(storage, name));
        await credential.rotate(context, (storage) => dueIn(storage) <= context.nowMs(), name);
      });
      return undefined;
    },
  };
}

function dueMs(row: ScheduleRow, nowMs: number): number {
  return isRunning(row) ? nextRotationAfter(row, { sinceMs: row.sinceMs, nowMs }) : Infinity;
}

/** Returns the time of the first rotation whose window has closed since the last success. */
function missedMs(row: ScheduleRow, nowMs: number): number | undefined {
  const firstMs = dueMs({ ...row, windowSeconds: 0 }, nowMs);
  return firstMs < dueMs(row, nowMs) ? firstMs : undefined;
}

function hasTimes({ periodSeconds, schedule }: RotationTimes): boolean {
  return periodSeconds !== 0 || schedule !== "";
}

function hasTimesOf(a: RotationTimes, b: RotationTimes): boolean {
  return a.periodSeconds === b.periodSeconds && a.schedule === b.schedule && a.windowSeconds === b.windowSeconds;
}

function isRunning(row: ScheduleRow): boolean {
  return hasTimes(row) && !row.isDisabled && !row.isPaused;
}

function read(storage: RowReader, name: string): ScheduleRow {
  return SCHEDULES.read(storage, name) ?? NONE;
}

/** Settings that have only the defaults need no row. An existing one stays, since it records the last rotation. */
function store(storage: LogicalStorage, name: string, row: ScheduleRow): void {
  if (hasTimes(row) || row.isDisabled || SCHEDULES.read(storage, name) !== undefined)
    SCHEDULES.write(storage, name, row);
}

function nameOf(fields: Fields): string {
  return (fields.get("name") as string | undefined) ?? ONLY;
}
