/** `tidy`, `tidy-status`, `tidy-cancel` and `config/auto-tidy`. */
import {
  defaultSettings,
  definePath,
  formatTimestamp,
  invalid,
  type LogicalResponse,
  noEffect,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { withGiven } from "../settings.ts";
import { cancelTidy, continueTidy, readOperation, startTidy } from "./operation.ts";
import { AUTO_TIDY, effectiveOptions, hasTargets, LACKING_TIDY_FIELDS, TIDY_FIELDS, targetsOf } from "./options.ts";
import { NO_COUNTS } from "./phases.ts";

/** The request takes the first steps itself, so a small mount is tidy when the response arrives. */
const FIRST_STEPS_MS = 500;
const NO_TARGETS = "No targets to tidy; set tidy_cert_store, tidy_revoked_certs or another tidy_ option.";

export const tidyPaths: readonly PathDefinition[] = [
  definePath({
    pattern: "tidy",
    effect: "session",
    form: { common: ["tidy_cert_store", "tidy_revoked_certs", "safety_buffer"] },
    emptyIsAbsent: true,
    fields: { ...TIDY_FIELDS, ...LACKING_TIDY_FIELDS },
    operations: {
      update: {
        summary: "Start a tidy operation.",
        handler(context, _request, fields) {
          const options = effectiveOptions(withGiven(defaultSettings(TIDY_FIELDS), fields));
          const last = readOperation(context.storage);
          if (last?.state === "Running") {
            const covered = targetsOf(last.options);
            const skipped = targetsOf(options).filter((name) => !covered.includes(name));
            if (skipped.length === 0) return { kind: "empty", warnings: ["Tidy operation already in progress."] };
            throw refused(
              `a tidy operation without ${skipped.join(", ")} is in progress: wait for it, or write to tidy-cancel`,
            );
          }
          startTidy(context, options);
          const warning = hasTargets(options)
            ? "Tidy operation successfully started. Read tidy-status for its progress."
            : NO_TARGETS;
          return {
            kind: "effect",
            async run(work) {
              await continueTidy(work, FIRST_STEPS_MS);
              return { kind: "empty", status: 202, warnings: [warning] };
            },
          };
        },
      },
    },
    synopsis: "Deletes expired certificates, revocations and issuers.",
    description: "The leader continues the operation in the background, also after a failover.",
  }),
  definePath({
    pattern: "tidy-status",
    fields: {},
    operations: { read: { summary: "Read the status of the latest tidy operation.", handler: statusReply } },
    synopsis: "Reports the latest tidy operation.",
    description: "The state is Inactive, Running, Finished or Cancelled.",
  }),
  definePath({
    pattern: "tidy-cancel",
    effect: "session",
    fields: {},
    operations: {
      update: {
        summary: "Cancel the running tidy operation.",
        handler(context) {
          const operation = readOperation(context.storage);
          if (operation?.state !== "Running") return { kind: "empty", warnings: ["No tidy operation is running."] };
          cancelTidy(context, operation);
          return statusReply(context);
        },
      },
    },
    synopsis: "Cancels a tidy operation.",
    description: "Completed steps are not undone.",
  }),
  AUTO_TIDY.definePath({
    noun: "the schedule of tidy operations",
    description: "The leader starts an operation with these options interval_duration after the last one ended.",
    lacking: {
      ...LACKING_TIDY_FIELDS,
      min_startup_backoff_duration: noEffect("duration", "A start does not change the schedule.", 300),
      max_startup_backoff_duration: noEffect("duration", "A start does not change the schedule.", 900),
    },
    onChange(after) {
      if (after.enabled && !hasTargets(after)) throw invalid(NO_TARGETS);
      effectiveOptions(after);
    },
    shown: effectiveOptions,
  }),
];

function statusReply({ storage, mount }: RequestContext): LogicalResponse {
  const operation = readOperation(storage);
  const { state = "Inactive", options, counts, phases, startedMs, finishedMs } = operation ?? {};
  const values: Record<string, string | number | boolean> = { ...options, ...counts };
  const isCounted = state === "Finished" && AUTO_TIDY.read(storage).maintain_stored_certificate_counts;
  const timeOf = (ms: number | undefined): string | null => (ms === undefined ? null : formatTimestamp(ms));
  const data = {
    ...Object.fromEntries(Object.keys({ ...TIDY_FIELDS, ...NO_COUNTS }).map((name) => [name, values[name] ?? null])),
    ...(!(isCounted && options?.tidy_cert_store) && { current_cert_store_count: null }),
    ...(!(isCounted && options?.tidy_revoked_certs) && { current_revoked_cert_count: null }),
    state,
    // A step that fails is logged and tried again.
    error: null,
    message: state === "Running" ? `Tidying ${phases?.[0]}` : null,
    time_started: timeOf(startedMs),
    time_finished: timeOf(finishedMs),
    last_auto_tidy_finished: timeOf(finishedMs),
    internal_backend_uuid: mount.uuid,
  };
  return { kind: "data", data };
}
