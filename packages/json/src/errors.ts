import { LogicalError, type LogicalErrorCode } from "@strongroom/runtime";

/**
 * The body is not JSON, or exceeds a limit. The message gives the place, never the text there, which may be a secret.
 */
export class JsonError extends LogicalError {
  /** The offset in bytes from the document's start. */
  readonly offset: number;

  constructor(code: LogicalErrorCode, message: string, offset: number) {
    super(code, message);
    this.offset = offset;
  }
}
