/** The names of this folder that `@strongroom/system` uses. */

export type { Standing } from "./standing-service.ts";
