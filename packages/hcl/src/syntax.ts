/** A text with its layout and comments, for the formatter. `parse.ts` returns its meaning. */
import { type Token, TokenReader } from "./lexer.ts";
import { HclError } from "./tree.ts";

export type Item = Comment | Entry;

export interface Comment {
  readonly kind: "comment";
  readonly text: string;
  /** True if a blank line precedes it. */
  readonly apart: boolean;
}

export interface Entry {
  readonly kind: "entry";
  /** The keys as written, with quotes. */
  readonly keys: readonly string[];
  readonly assigned: boolean;
  readonly value: Value;
  readonly apart: boolean;
  /** Comments that follow on the same line. */
  readonly trailing: readonly string[];
}

export type Value =
  | { readonly kind: "scalar"; readonly raw: string }
  | { readonly kind: "list"; readonly items: readonly ListItem[]; readonly oneLine: boolean }
  | { readonly kind: "object"; readonly items: readonly Item[] };

export type ListItem =
  | Comment
  | { readonly kind: "value"; readonly value: Value; readonly trailing: readonly string[] };

/** Parses the tokens of a text that `parseHcl` accepts and that is not JSON. Throws `HclError` for other text. */
export function parseSyntax(tokens: readonly Token[]): readonly Item[] {
  return new SyntaxParser(tokens).items();
}

class SyntaxParser extends TokenReader {
  /** Line of the last consumed token. */
  #lastLine = 0;

  items(): readonly Item[] {
    const items: Item[] = [];
    for (;;) {
      while (this.isAt(",")) this.take();
      const token = this.peek();
      if (token.type === "end" || this.isAt("}")) return items;
      const apart = token.at.line > this.#lastLine + 1;
      if (token.type === "comment") {
        items.push({ kind: "comment", text: this.take().text, apart });
        continue;
      }
      items.push(...this.#entry(apart));
    }
  }

  /** Comments between its keys and its value are moved before it. */
  #entry(apart: boolean): readonly Item[] {
    const keys: string[] = [];
    const before: string[] = [];
    let assigned = false;
    for (;;) {
      const token = this.peek();
      if (token.type === "comment") before.push(this.take().text);
      else if (this.isAt("=")) {
        this.take();
        assigned = true;
      } else if (assigned || this.isAt("{")) break;
      else if (token.type === "identifier" || token.type === "string") keys.push(this.take().raw);
      else throw new HclError("expected a name", token.at);
    }
    const value = this.#value();
    const comments = before.map((text, i): Comment => ({ kind: "comment", text, apart: apart && i === 0 }));
    const trailing = this.#trailing();
    return [...comments, { kind: "entry", keys, assigned, value, apart: apart && before.length === 0, trailing }];
  }

  #value(): Value {
    if (this.isAt("{")) {
      this.take();
      const items = this.items();
      this.take();
      return { kind: "object", items };
    }
    if (!this.isAt("[")) return { kind: "scalar", raw: this.take().raw };
    const from = this.take().at.line;
    const items = this.#listItems();
    const to = this.take().at.line;
    return { kind: "list", items, oneLine: from === to };
  }

  #listItems(): readonly ListItem[] {
    const items: ListItem[] = [];
    for (;;) {
      while (this.isAt(",")) this.take();
      const token = this.peek();
      if (this.isAt("]") || token.type === "end") return items;
      if (token.type === "comment") {
        items.push({ kind: "comment", text: this.take().text, apart: false });
        continue;
      }
      const value = this.#value();
      const trailing = this.#trailing();
      items.push({ kind: "value", value, trailing });
    }
  }

  /** A comma may precede a comment on the same line. */
  #trailing(): readonly string[] {
    const found: string[] = [];
    for (;;) {
      if (this.isAt(",")) this.take();
      const token = this.peek();
      if (token.type !== "comment" || token.at.line !== this.#lastLine) return found;
      found.push(this.take().text);
    }
  }

  override take(): Token {
    const token = super.take();
    this.#lastLine = token.at.line + (token.raw.match(/\n/g)?.length ?? 0);
    return token;
  }
}
