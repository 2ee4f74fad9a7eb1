import { StrongroomError } from "@strongroom/runtime";

/** The text of a template, and its name for messages. */
export interface Source {
  readonly name: string;
  readonly text: string;
}

/** A template cannot be parsed or rendered. The message may quote the template, but never a value. */
export class TemplateError extends StrongroomError {
  readonly code = "invalid_template";
  /** The message without the position. */
  readonly reason: string;
  /** Lines and columns count from 1. */
  readonly line: number;
  readonly column: number;

  constructor(source: Source, offset: number, reason: string) {
    const lines = source.text.slice(0, offset).split("\n");
    const column = (lines.at(-1)?.length ?? 0) + 1;
    super(`${source.name}, line ${lines.length}, column ${column}: ${reason}`);
    this.reason = reason;
    this.line = lines.length;
    this.column = column;
  }
}

/** A function refuses its arguments. The engine adds the position. The message must not contain a value. */
export class FunctionError extends StrongroomError {
  readonly code = "invalid_template";
}
