/** The line of a hidden prompt. It follows the usual editing keys, because the user cannot see what they would insert. */

const ESCAPE = "\u001b";
/** The rest of a key's escape sequence (ECMA-48 §5.4), or the letter that was pressed with Alt. */
const SEQUENCE = /^(?:\[[0-?]*[ -/]*[@-~]|O.|[^[O])$/su;

type Action = "backspace" | "delete" | "eraseBefore" | "eraseAfter" | "eraseWord" | "left" | "right" | "home" | "end";

/** Control characters, and escape sequences without their first character. Other keys have no effect. */
const KEYS: ReadonlyMap<string, Action> = new Map([
  ["\u007f", "backspace"],
  ["\b", "backspace"],
  ["[3~", "delete"],
  ["\u0015", "eraseBefore"], // Ctrl-U
  ["\u000b", "eraseAfter"], // Ctrl-K
  ["\u0017", "eraseWord"], // Ctrl-W
  ["Alt-\u007f", "eraseWord"],
  ["[D", "left"],
  ["[C", "right"],
  ["\u0001", "home"], // Ctrl-A
  ["[H", "home"],
  ["[1~", "home"],
  ["\u0005", "end"], // Ctrl-E
  ["[F", "end"],
  ["[4~", "end"],
]);

export class TypedLine {
  readonly #characters: string[] = [];
  #cursor = 0;
  /** The beginning of an escape sequence, which may arrive in pieces. */
  #sequence: string | undefined;

  get text(): string {
    return this.#characters.join("");
  }

  /** Takes one code point of the terminal's input. */
  add(character: string): void {
    if (character === ESCAPE) this.#sequence = "";
    else if (this.#sequence !== undefined) {
      const sequence = this.#sequence + character;
      const isComplete = SEQUENCE.test(sequence);
      this.#sequence = isComplete ? undefined : sequence;
      if (isComplete) this.#press(/^[[O]/.test(sequence) ? `[${sequence.slice(1)}` : `Alt-${sequence}`);
    } else if (character === "\t" || !/\p{Cc}/u.test(character)) this.#characters.splice(this.#cursor++, 0, character);
    else this.#press(character);
  }

  #press(key: string): void {
    const [at, { length }] = [this.#cursor, this.#characters];
    const action = KEYS.get(key);
    if (action === "backspace") this.#erase(at - 1, at);
    else if (action === "delete") this.#erase(at, at + 1);
    else if (action === "eraseBefore") this.#erase(0, at);
    else if (action === "eraseAfter") this.#erase(at, length);
    else if (action === "eraseWord") this.#erase(this.#wordStart(), at);
    else if (action !== undefined) this.#move({ left: at - 1, right: at + 1, home: 0, end: length }[action]);
  }

  #move(to: number): void {
    this.#cursor = Math.min(Math.max(0, to), this.#characters.length);
  }

  #erase(from: number, to: number): void {
    this.#move(from);
    this.#characters.splice(this.#cursor, to - this.#cursor);
  }

  #wordStart(): number {
    const before = this.#characters.slice(0, this.#cursor);
    const last = before.findLastIndex((character) => character !== " ");
    return last < 0 ? 0 : before.lastIndexOf(" ", last) + 1;
  }
}
