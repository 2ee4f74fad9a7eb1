/** The names of this folder that `@strongroom/system` uses. */

export type { Standing, SystemStanding } from "./standing-service.ts";
