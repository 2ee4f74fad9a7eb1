/** The secrets that a process was given, so that they can be removed from its errors and its log. */
import type { Cancel, Timers } from "@strongroom/runtime";

/** A line of the log can arrive after the answer of its call. */
const LINGER_MS = 10_000;
const HIDDEN = "[redacted]";
/** A shorter line of a secret with several lines is punctuation. */
const MIN_LINE_LENGTH = 8;

export class KnownSecrets {
  readonly #timers: Pick<Timers, "after">;
  /** The number of holders of each text. */
  readonly #texts = new Map<string, number>();
  readonly #lingering = new Set<Cancel>();
  #isClosed = false;

  constructor(timers: Pick<Timers, "after">) {
    this.#timers = timers;
  }

  /** The secret stays known until shortly after the returned function is called. */
  add(secret: string, lingerMs: number = LINGER_MS): () => void {
    const forms = formsOf(secret);
    for (const form of forms) this.#count(form, 1);
    let isReleased = false;
    return () => {
      if (isReleased || this.#isClosed) return;
      isReleased = true;
      const cancel: Cancel = this.#timers.after(lingerMs, () => {
        this.#lingering.delete(cancel);
        for (const form of forms) this.#count(form, -1);
      });
      this.#lingering.add(cancel);
    };
  }

  /** Ends the timers, when the process is gone. */
  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#lingering) cancel();
  }

  redact(text: string): string {
    return withoutForms(text, this.#texts.keys());
  }

  /** Redacts a text of the plugin, and shortens it to one line without control characters. */
  quote(text: string, maxLength: number): string {
    const line = this.redact(text).replace(/[\p{C}\s]+/gu, " ");
    return line.length > maxLength ? `${line.slice(0, maxLength)}…` : line.trim();
  }

  #count(text: string, change: number): void {
    const holders = (this.#texts.get(text) ?? 0) + change;
    if (holders > 0) this.#texts.set(text, holders);
    else this.#texts.delete(text);
  }
}

/** Removes only these secrets from a text. */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
  return withoutForms(
    text,
    secrets.flatMap((secret) => [...formsOf(secret)]),
  );
}

/** Replaces each stretch that secrets cover. They may overlap, so replacing one after the other could leave a part. */
function withoutForms(text: string, forms: Iterable<string>): string {
  const covered = new Uint8Array(text.length);
  for (const secret of forms) {
    for (let at = text.indexOf(secret); at >= 0; at = text.indexOf(secret, at + 1)) {
      covered.fill(1, at, at + secret.length);
    }
  }
  let redacted = "";
  let from = 0;
  for (let start = covered.indexOf(1); start >= 0; start = covered.indexOf(1, from)) {
    redacted += text.slice(from, start) + HIDDEN;
    from = covered.indexOf(0, start);
    if (from < 0) return redacted;
  }
  return redacted + text.slice(from);
}

/** Returns the ways in which a program in Go prints a text: as it is, quoted, in JSON and in a URL. */
function formsOf(secret: string): ReadonlySet<string> {
  const hex = (character: string): string => character.charCodeAt(0).toString(16);
  const quoted = JSON.stringify(secret).slice(1, -1);
  const inUrl = encodeURIComponent(secret.toWellFormed()).replace(/[!'()*]/g, (mark) => `%${hex(mark).toUpperCase()}`);
  const forms = [
    secret,
    quoted,
    quoted.replace(/[<>&]/g, (mark) => `\\u00${hex(mark)}`),
    inUrl,
    inUrl.replaceAll("%20", "+"),
    // A path leaves these marks as they are.
    inUrl.replace(/%(?:24|26|2B|3A|3D|40)/g, decodeURIComponent),
    ...secret.split(/\r?\n/).filter((line) => line.length >= MIN_LINE_LENGTH),
  ];
  return new Set(forms.filter((form) => form !== ""));
}
