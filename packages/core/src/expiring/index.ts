/** The names of this folder that `@strongroom/system` uses. */

export type { Entry, Viewer } from "./entry.ts";
