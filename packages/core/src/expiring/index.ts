/** The names of this folder that `@strongroom/system` uses. */

export {
  type Entry,
  MOST_ROWS,
  OPERATOR,
  openNamespaces,
  pathTo,
  type Source,
  type Survey,
  type Viewer,
  visitRows,
} from "./entry.ts";
export { dismissTimedChanges } from "./timed-change-source.ts";
