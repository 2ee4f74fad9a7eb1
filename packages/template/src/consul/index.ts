/** The functions of consul-template that touch nothing outside the template. They need `renderAsync`. */
import type { World } from "../helpers/time.ts";
import { sprigFunctions } from "../sprig/table.ts";
import type { Functions } from "../values/function.ts";
import { DATA_FUNCTIONS } from "./data.ts";
import { ENCODING_FUNCTIONS } from "./encodings.ts";
import { MATH_FUNCTIONS } from "./math.ts";
import { TEXT_FUNCTIONS, withLoadedPattern } from "./text.ts";

export const CONSUL_FUNCTIONS: Functions<World> = {
  ...TEXT_FUNCTIONS,
  ...ENCODING_FUNCTIONS,
  ...DATA_FUNCTIONS,
  ...MATH_FUNCTIONS,
  ...Object.fromEntries(
    Object.entries(sprigFunctions(withLoadedPattern)).map(([name, definition]) => [`sprig_${name}`, definition]),
  ),
};
