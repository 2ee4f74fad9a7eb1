/** The package that auditors install: it reads, follows and verifies audit files, and needs no server. */
export type { AuditHeads, AuditPublicKey, DeviceMark, EndMark, RecordMark, StreamHeads } from "../signing/heads.ts";
export { parseHeads } from "../signing/heads.ts";
export { verifyAudit, verifyAuditFiles, verifyStream } from "../verify.ts";
export type { AuditProblem, SignedReport, VerifiedStream, VerifyOptions, VerifyReport } from "../verify-report.ts";
export { type AuditRecord, type ReadOptions, readRecords } from "./read-records.ts";
