/** What a handler of the server's own gives to the trash. */
import type { Transaction } from "@strongroom/storage";

/** A deleted object, as its handler gives it to the trash. */
interface TrashedObject<T extends object = object> {
  /** Its paths below the mount. Lists show the first. */
  readonly paths: readonly string[];
  /** The paths below the mount that create such an object. A restore needs one of them. The default is `paths`. */
  readonly createdAt?: readonly string[];
  /** All that `restore` needs, as JSON. It is a stored format. */
  readonly value: T;
}

/** `tx` is the transaction that deletes the object, in the request's namespace. */
export type PutInTrash = (tx: Transaction, object: TrashedObject) => void;
