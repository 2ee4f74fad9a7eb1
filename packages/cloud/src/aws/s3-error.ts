/** The refusals of an S3 store, and how often each is worth another attempt. */
import type { IncomingHttpHeaders } from "node:http";
import { NetworkError } from "@strongroom/network";
import { AwsError } from "./clients.ts";

export interface S3Refusal {
  readonly status: number;
  /** The store's error code, such as `NoSuchKey`. */
  readonly code?: string;
  /** The store's own words, without credentials. */
  readonly message?: string;
  readonly headers?: IncomingHttpHeaders;
}

const MESSAGE_CHARACTERS = 300;
const ATTEMPTS = { failing: 4, hesitating: 10 } as const;
/** These have a status below 500, and ask for the same call again. */
const HESITATIONS: ReadonlySet<string> = new Set(["RequestTimeout", "SlowDown", "OperationAborted"]);
const DAMAGED_IN_TRANSIT: ReadonlySet<string> = new Set(["BadDigest", "IncompleteBody", "XAmzContentSHA256Mismatch"]);

/** A refusal by the store. The message never contains a credential. */
export class S3Error extends AwsError {
  readonly httpStatus: number;
  /** The store's error code, or "". */
  readonly reason: string;
  /** The pause that the store asks for; 0 if it names none. */
  readonly pauseMs: number;

  constructor({ status, code = "", message = "", headers = {} }: S3Refusal) {
    const reason = /^\w{1,64}$/.test(code) ? code : "";
    const words = message
      .slice(0, MESSAGE_CHARACTERS)
      .replace(/[\p{C}\s]+/gu, " ")
      .trim();
    const region = String(headers["x-amz-bucket-region"] ?? "");
    const isElsewhere = status < 403 && /^[\w.-]{1,64}$/.test(region);
    super(
      `the S3 store answered ${status}${reason && ` (${reason})`}${words && `: ${words}`}` +
        (isElsewhere ? ` (the bucket's region is ${region})` : ""),
    );
    this.httpStatus = status;
    this.reason = reason;
    this.pauseMs = 1000 * (Number(headers["retry-after"]) || 0);
  }
}

/** Returns the number of attempts after which a call gives up with this error. */
export function attemptsFor(error: unknown): number {
  if (error instanceof NetworkError) return ATTEMPTS.failing;
  if (!(error instanceof S3Error)) return 1;
  const { httpStatus, reason } = error;
  if ([408, 429, 503].includes(httpStatus) || HESITATIONS.has(reason)) return ATTEMPTS.hesitating;
  return (httpStatus >= 500 && httpStatus !== 501) || DAMAGED_IN_TRANSIT.has(reason) ? ATTEMPTS.failing : 1;
}
