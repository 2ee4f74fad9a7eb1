/** The names of this folder that `@strongroom/system` uses. */

export { type Entry, pathTo, type Source, type Survey, type Viewer } from "./entry.ts";
export { dismissTimedChanges } from "./timed-change-source.ts";
