/** Sprig's functions under their own names. None returns a promise. */
import { Pattern } from "../helpers/pattern.ts";
import type { World } from "../helpers/time.ts";
import type { Functions } from "../values/function.ts";
import { sprigFunctions } from "./table.ts";

export { encodeBase32 } from "./encodings.ts";

export const SPRIG_FUNCTIONS: Functions<World> = sprigFunctions((source, budget, use) =>
  use(new Pattern(source, budget)),
);
