/** The names of this folder that `@strongroom/system` uses. */

export { decodeAnswer, encodeAnswer } from "../idempotency/stored-answer.ts";
export { passesWithoutRule } from "./authorize.ts";
export { MAX_REASON_LENGTH, reasonOf } from "./justification.ts";
export { ownReadOf } from "./own-read.ts";
export { holdingProtections } from "./protection.ts";
export { requestCommands } from "./request-commands.ts";
export { changesState } from "./request-state.ts";
export {
  affectedSecrets,
  atObject,
  engineContextOf,
  type InspectedWrite,
  type InspectorServices,
  mayRead,
  type StoredObject,
  selectingQuery,
  sourceOf,
  storedObject,
  storedResponse,
  storedRows,
  systemContextOf,
} from "./stored-object.ts";
export { setsUpAccess } from "./timed-change.ts";
