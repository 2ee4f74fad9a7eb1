import { prose } from "./markdown.ts";

/** Passes descriptions on to the pages, and notes each name that has none. */
export class Descriptions {
  readonly missing: string[] = [];

  /** Returns the description as it is. */
  require(name: string, text: string | undefined): string {
    if (!/\p{L}/u.test(text ?? "")) this.missing.push(name);
    return text ?? "";
  }

  /** Returns the description as one line of Markdown. */
  line(name: string, text: string | undefined): string {
    return prose(this.require(name, text));
  }
}
