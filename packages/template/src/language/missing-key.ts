/** A key that a map lacks, in a rendering that may test such a key but not use it. */
import { StringMap, type Value } from "../values/value.ts";

export class MissingKey {
  /** Undefined if the template has computed it, since it may then be a secret. */
  readonly name: string | undefined;
  /** What a test sees: Go's zero value of the map's members. */
  readonly zero: Value;

  constructor(map: Value, name: string | undefined) {
    this.name = name;
    this.zero = map instanceof StringMap ? "" : null;
  }

  get reason(): string {
    return this.name === undefined ? "the map has no such key" : `the map has no key "${this.name}"`;
  }
}
