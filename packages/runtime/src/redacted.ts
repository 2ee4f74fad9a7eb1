/**
 * Bytes that must not appear in logs, errors, JSON or a debugger. Conversion to a string, `toJSON` and `util.inspect`
 * all return `[redacted]`; `expose` returns the bytes.
 */
export class SecretBytes {
  #bytes: Uint8Array;

  /** Takes ownership of `bytes`: the caller keeps no other view of them. */
  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** The bytes themselves. Empty once wiped. */
  expose(): Uint8Array {
    return this.#bytes;
  }

  wipe(): void {
    this.#bytes.fill(0);
    this.#bytes = new Uint8Array(0);
  }

  [Symbol.dispose](): void {
    this.wipe();
  }

  toString(): string {
    return "[redacted]";
  }

  toJSON(): string {
    return "[redacted]";
  }

  static {
    Object.defineProperty(SecretBytes.prototype, Symbol.for("nodejs.util.inspect.custom"), {
      value: () => "[redacted]",
    });
  }
}
