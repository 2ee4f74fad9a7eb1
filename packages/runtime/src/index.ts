/**
 * The outside world as interfaces, and helpers that every package needs. The real clock, timers and entropy are in
 * `@strongroom/runtime/node`, the seeded and virtual ones in `@strongroom/runtime/testing`.
 */

export { Alarm } from "./alarm.ts";
export { AssertionError, assert, present, unreachable } from "./assert.ts";
export { backoffMs } from "./backoff.ts";
export { Budget, type BudgetLimits } from "./budget.ts";
export { type Build, readBuild } from "./build.ts";
export { ByteReader, ByteWriter, ShortInputError } from "./byte-io.ts";
export {
  compareBytes,
  concatBytes,
  copyBytes,
  equalBytes,
  fromHex,
  fromUtf8,
  latin1,
  NO_BYTES,
  plainBytes,
  toBase64,
  toHex,
  toUuid,
  utf8,
} from "./bytes.ts";
export type { Clock, LogTimeMs, PresentMs } from "./clock.ts";
export type { ConditionKind, ConditionState, ConditionSubject, NodeCondition } from "./condition.ts";
export { defineCondition } from "./condition.ts";
export { conditionMetrics } from "./condition-metrics.ts";
export {
  type ConditionReport,
  conditionReport,
  countOf,
  mergeStates,
  type ReportedCondition,
  statesIn,
  uncheckedIn,
} from "./condition-report.ts";
export { type DerElement, element, elementIn, elementsOf } from "./der-elements.ts";
export { formatDuration, parseDuration, parseDurationMs, parseNanoseconds } from "./duration.ts";
export { type Entropy, randomUuid } from "./entropy.ts";
export { asError, orUndefined, StrongroomError } from "./errors.ts";
export { parseInteger } from "./integer.ts";
export { LOG_LEVEL_NAMES, LOG_LEVELS, type LogLevel, logLevelOf } from "./log-level.ts";
export { jsonLogLine, type LogSink, lineLogger, plainLogLine, SinkLogger } from "./log-line.ts";
export { type LogFields, type Logger, silentLogger } from "./logger.ts";
export {
  LOGICAL_ERROR_STATUS,
  LogicalError,
  type LogicalErrorCode,
  type LogicalErrorOptions,
} from "./logical-error.ts";
export type { Counter, Gauge, Histogram, Labels, Metrics, MetricsSnapshot } from "./metrics.ts";
export { MetricsRegistry, mergeSnapshots, metricsText } from "./metrics.ts";
export { type MetricsSummary, metricsSummary } from "./metrics-summary.ts";
export { NEAR_END_MAX_MS, nearEndMs } from "./near-end.ts";
export { nearest } from "./nearest.ts";
export { Networks } from "./networks.ts";
export { ownMember } from "./own-member.ts";
export { PeriodicDuty, type PeriodicDutyOptions } from "./periodic-duty.ts";
export { parseTimeMs, TIME_FORMS } from "./point-in-time.ts";
export { endpointOf, isLoopback, ProxyError, proxyFor, withoutBrackets } from "./proxy-choice.ts";
export type { Random } from "./random.ts";
export { randomBelow } from "./random-below.ts";
export { SecretBytes } from "./redacted.ts";
export type { RuntimeParts } from "./runtime-parts.ts";
export { shellQuoted } from "./shell-quote.ts";
export { slabBytes, slabCopy } from "./slab.ts";
export { sleep } from "./sleep.ts";
export { Slots } from "./slots.ts";
export { Cohort, NEXT_STAGE } from "./stages.ts";
export { asUtf8, decodeText, decodeTextLoosely, LINE_FEED, TextEncodingError } from "./text.ts";
export type { Cancel, Timers } from "./timers.ts";
export { trimAround, trimEnd } from "./trim.ts";
export { DAY_MS, HOUR_MS, MIB, MINUTE_MS } from "./units.ts";
export { untilAborted } from "./until-aborted.ts";
export { type CaUse, caOverHttp, caOverRemoteHttp, findUnusedCa } from "./unused-ca.ts";
export { type Verdict, verdictOf } from "./verdict.ts";
export { BUILD_DATE, VERSION } from "./version.ts";
