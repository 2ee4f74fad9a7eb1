/**
 * Parses HCL 1 and JSON into a tree. A text whose first token is `{` is JSON, as in Vault. A block `listener "tcp" { …
 * }` gives the same tree as the JSON `{"listener": {"tcp": { … }}}`.
 */
import { type Token, TokenReader, tokenize } from "./lexer.ts";
import { type HclEntry, HclError, type HclNode, type HclObject } from "./tree.ts";

/** Nesting levels, with the labels of blocks. */
const MAX_DEPTH = 32;
/** Length of a text in UTF-16 units. */
const MAX_LENGTH = 1024 * 1024;

/** Parses HCL or JSON. Throws `HclError` with the line and column of a mistake. */
export function parseHcl(source: string): HclObject {
  if (source.length > MAX_LENGTH) {
    throw new HclError(`the text is longer than ${MAX_LENGTH} characters`, { line: 1, column: 1 });
  }
  return new Parser(tokenize(source).filter((token) => token.type !== "comment")).file();
}

class Parser extends TokenReader {
  #depth = 0;

  file(): HclObject {
    const { at } = this.peek();
    if (this.isAt("{")) {
      const object = this.#jsonValue();
      if (this.peek().type !== "end") throw unexpected(this.peek(), "the end of the file");
      return object as HclObject;
    }
    return { kind: "object", entries: this.#entries("end"), at };
  }

  #entries(closing: "end" | "}"): HclEntry[] {
    const entries: HclEntry[] = [];
    for (;;) {
      const token = this.peek();
      if (closing === "end" ? token.type === "end" : this.isAt("}")) return entries;
      entries.push(this.#entry());
      // HCL allows a comma after each entry, also at the top level of a file.
      if (this.isAt(",")) this.take();
    }
  }

  #entry(): HclEntry {
    const keys: Token[] = [];
    while (this.peek().type === "identifier" || isQuoted(this.peek())) keys.push(this.take());
    const [first, ...labels] = keys;
    if (first === undefined) throw unexpected(this.peek(), "a name");
    if (this.#depth + keys.length > MAX_DEPTH) throw new HclError("the nesting is too deep", first.at);
    let value: HclNode;
    if (this.isAt("=")) {
      if (labels.length > 0) throw unexpected(this.peek(), "{");
      this.take();
      value = this.#value();
    } else {
      if (!this.isAt("{")) throw unexpected(this.peek(), "= or {");
      value = this.#object();
    }
    for (const label of labels.reverse()) {
      value = { kind: "object", entries: [{ key: label.text, value, at: label.at }], at: label.at };
    }
    return { key: first.text, value, at: first.at };
  }

  #value(): HclNode {
    if (this.isAt("[")) return this.#list(() => this.#value());
    if (this.isAt("{")) return this.#object();
    return this.#scalar();
  }

  #object(): HclObject {
    const { at } = this.take();
    return this.#nested(() => {
      const entries = this.#entries("}");
      this.take();
      return { kind: "object", entries, at };
    });
  }

  #list(item: () => HclNode): HclNode {
    const { at } = this.take();
    return this.#nested(() => {
      const items: HclNode[] = [];
      while (!this.isAt("]")) {
        items.push(item());
        if (this.isAt(",")) this.take();
        else if (!this.isAt("]")) throw unexpected(this.peek(), ", or ]");
      }
      this.take();
      return { kind: "list", items, at };
    });
  }

  #scalar(): HclNode {
    const token = this.take();
    const { at } = token;
    if (token.type === "string") return { kind: "string", value: token.text, at };
    if (token.type === "number") return { kind: "number", value: token.value, at };
    if (token.text === "true" || token.text === "false") {
      return { kind: "boolean", value: token.text === "true", at };
    }
    throw unexpected(token, "a value");
  }

  #jsonValue(): HclNode {
    if (this.isAt("[")) return this.#list(() => this.#jsonValue());
    if (!this.isAt("{")) {
      const token = this.peek();
      if (token.type === "string" && !isQuoted(token)) throw unexpected(token, "a value");
      return this.#scalar();
    }
    const { at } = this.take();
    return this.#nested(() => {
      const entries: HclEntry[] = [];
      while (!this.isAt("}")) {
        const key = this.take();
        if (!isQuoted(key)) throw unexpected(key, "a name in quotes");
        if (!this.isAt(":")) throw unexpected(this.peek(), ":");
        this.take();
        entries.push({ key: key.text, value: this.#jsonValue(), at: key.at });
        if (this.isAt("}")) break;
        if (!this.isAt(",")) throw unexpected(this.peek(), ", or }");
        this.take();
      }
      this.take();
      return { kind: "object", entries, at };
    });
  }

  #nested<T>(body: () => T): T {
    if (++this.#depth > MAX_DEPTH) throw new HclError("the nesting is too deep", this.peek().at);
    const result = body();
    this.#depth--;
    return result;
  }
}

/** A string that is not a heredoc: can be a name, and is the only kind in JSON. */
function isQuoted(token: Token): boolean {
  return token.type === "string" && token.raw.startsWith('"');
}

function unexpected(token: Token, wanted: string): HclError {
  const found = token.type === "end" ? "the end of the file" : JSON.stringify(token.text);
  return new HclError(`expected ${wanted}, found ${found}`, token.at);
}
