/** Errors in the text of a policy, and in a set of policies. */

import type { Position } from "@strongroom/hcl";
import { StrongroomError } from "@strongroom/runtime/errors";

/** The text is not a valid policy. The message begins with the position; `problem` is the message without it. */
export class PolicyParseError extends StrongroomError {
  readonly code = "invalid_policy";
  readonly at: Position;
  readonly problem: string;

  constructor(problem: string, at: Position) {
    super(`failed to parse policy: line ${at.line}, column ${at.column}: ${problem}`);
    this.problem = problem;
    this.at = at;
  }
}

/** Root cannot be combined with other policies: the request is refused. */
export class MixedRootPolicyError extends StrongroomError {
  readonly code = "mixed_root_policy";

  constructor() {
    super("the root policy cannot be combined with other policies");
  }
}
