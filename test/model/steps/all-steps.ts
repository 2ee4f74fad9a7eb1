/** All kinds of steps. */

import { APPROVAL_STEPS } from "./approvals.ts";
import { CLOSURE_STEPS } from "./closures.ts";
import { CLUSTER_STEPS } from "./cluster.ts";
import { COPY_STEPS } from "./copies.ts";
import { PEOPLE_STEPS } from "./people.ts";
import { POLICY_STEPS } from "./policies.ts";
import { READ_STEPS } from "./reads.ts";
import { REFERENCE_STEPS } from "./references.ts";
import { SNAPSHOT_STEPS } from "./snapshots.ts";
import { STANDING_STEPS } from "./standing.ts";
import type { StepKind } from "./step.ts";
import { TOKEN_STEPS } from "./tokens.ts";
import { WATCH_STEPS } from "./watches.ts";
import { WRAPPING_STEPS } from "./wrapping.ts";

export const ALL_STEPS: readonly StepKind[] = [
  ...POLICY_STEPS,
  ...PEOPLE_STEPS,
  ...TOKEN_STEPS,
  ...CLOSURE_STEPS,
  ...CLUSTER_STEPS,
  ...READ_STEPS,
  ...COPY_STEPS,
  ...SNAPSHOT_STEPS,
  ...WRAPPING_STEPS,
  ...APPROVAL_STEPS,
  ...WATCH_STEPS,
  ...STANDING_STEPS,
  ...REFERENCE_STEPS,
];
