/** Metrics of the audit log and its devices, with Vault's names. */
import type { Counter, Gauge, Histogram, Metrics } from "@strongroom/runtime";

/** Upper bounds in milliseconds. */
const DURATION_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 50, 250, 1000];

export interface AuditLogMetrics {
  readonly requests: Histogram;
  readonly responses: Histogram;
  readonly refusedRequests: Counter;
  readonly withheldResponses: Counter;
}

export function auditLogMetrics(metrics: Metrics): AuditLogMetrics {
  return {
    requests: metrics.histogram(
      "vault_audit_log_request",
      "Time to create the audit record of a request, in milliseconds.",
      DURATION_BOUNDS,
    ),
    responses: metrics.histogram(
      "vault_audit_log_response",
      "Time to create the audit record of a response, in milliseconds.",
      DURATION_BOUNDS,
    ),
    refusedRequests: metrics.counter(
      "vault_audit_log_request_failure",
      "Requests refused because they could not be recorded.",
    ),
    withheldResponses: metrics.counter(
      "vault_audit_log_response_failure",
      "Responses withheld because they could not be recorded.",
    ),
  };
}

export interface AuditDeviceMetrics {
  readonly devices: Gauge;
  readonly failing: Gauge;
  readonly lagBytes: Gauge;
  readonly droppedRecords: Counter;
}

export function auditDeviceMetrics(metrics: Metrics): AuditDeviceMetrics {
  return {
    devices: metrics.gauge("vault_audit_devices", "Audit devices of this node."),
    failing: metrics.gauge("vault_audit_devices_failing", "Audit devices that currently do not accept records."),
    lagBytes: metrics.gauge(
      "vault_audit_device_lag_bytes",
      "Records that audit devices have not received yet, in bytes.",
    ),
    droppedRecords: metrics.counter(
      "vault_audit_device_dropped_records",
      "Records that were deleted before an audit device received them.",
    ),
  };
}

export function failedHeadCommits(metrics: Metrics): Counter {
  return metrics.counter(
    "strongroom_audit_head_commit_failures",
    "Failed attempts to commit the heads of audit streams.",
  );
}
