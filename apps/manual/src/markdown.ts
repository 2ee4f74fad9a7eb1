/** Renders a page's Markdown as GitHub would, with its links turned into those of the site. */
import markdownIt, { type Token } from "markdown-it";
import footnote from "markdown-it-footnote";
import { highlight } from "./highlight.ts";
import { indexOf, markdownOf, type Page } from "./outline.ts";
import { addressOf, isInDocs, isPicture, linkBetween, targetOf } from "./sources.ts";

/** A heading with the text up to the next one. */
export interface Section {
  readonly level: number;
  readonly anchor: string;
  readonly heading: string;
  text: string;
}

export interface Rendered {
  readonly page: Page;
  readonly html: string;
  readonly sections: readonly Section[];
}

const markdown = markdownIt({ html: true }).use(footnote);
export const escapeHtml: (text: string) => string = markdown.utils.escapeHtml;

const code = (tokens: Token[], at: number): string => {
  const { content = "", info = "" } = tokens[at] ?? {};
  const [language = ""] = info.split(" ");
  return `<div class="code"><pre tabindex="0"><code>${highlight(content, language) ?? escapeHtml(content)}</code></pre></div>\n`;
};
/** The manual shares its origin with the console, so no markup of a page reaches the browser. */
const html = (tokens: Token[], at: number): string => {
  const { content = "" } = tokens[at] ?? {};
  if (/^<br ?\/?>$/.test(content)) return "<br>";
  return content.trimStart().startsWith("<!--") ? "" : escapeHtml(content);
};

Object.assign(markdown.renderer.rules, {
  fence: code,
  code_block: code,
  html_block: html,
  html_inline: html,
  table_open: () => '<div class="table" tabindex="0"><table>\n',
  table_close: () => "</table></div>\n",
  footnote_block_open: () => '<details class="tests"><summary>Show the tests</summary><ol>\n',
  footnote_block_close: () => "</ol></details>\n",
});

export function render(page: Page, pages: ReadonlyMap<string, Page>): Rendered {
  const environment = {};
  const tokens = markdown.parse(markdownOf(page), environment);
  for (const { children } of tokens) relink(children ?? [], page, pages);
  const sections = sectionsOf(tokens);
  return { page, html: markdown.renderer.render(tokens, markdown.options, environment), sections };
}

/** A link to a file that the site lacks becomes text. Within `docs` it stays, so that the check of links reports it. */
function relink(inline: readonly Token[], page: Page, pages: ReadonlyMap<string, Page>): void {
  let isText = false;
  for (const token of inline) {
    if (token.type === "link_close") token.hidden = isText;
    if (token.type !== "link_open" && token.type !== "image") continue;
    const attribute = token.type === "image" ? "src" : "href";
    const target = targetOf(page.path, String(token.attrGet(attribute)));
    if (token.type === "link_open") isText = false;
    if (target === undefined) continue;
    const path = [target.path, indexOf(target.path, pages)].find((each) => pages.has(each));
    if (path === undefined && !isInDocs(target.path) && !isPicture(target.path)) {
      isText = true;
      token.hidden = true;
    }
    const link = linkBetween({ from: addressOf(page.path), to: addressOf(path ?? target.path) });
    token.attrSet(attribute, link + target.hash);
  }
}

/** Also gives each heading its anchor. The footnotes belong to no section. */
function sectionsOf(tokens: readonly Token[]): readonly Section[] {
  const sections: Section[] = [];
  const uses = new Map<string, number>();
  for (const [at, token] of tokens.entries()) {
    if (token.type === "footnote_block_open") break;
    const before = tokens[at - 1];
    const current = sections.at(-1);
    if (before?.type === "heading_open") {
      const heading = textOf(token);
      const name = heading
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
        .replaceAll(" ", "-");
      const count = uses.get(name) ?? 0;
      uses.set(name, count + 1);
      const anchor = count === 0 ? name : `${name}-${count}`;
      before.attrSet("id", anchor);
      sections.push({ level: Number(before.tag.slice(1)), anchor, heading, text: "" });
    } else if (current !== undefined && ["inline", "fence", "code_block"].includes(token.type)) {
      current.text += `${textOf(token)} `;
    }
  }
  return sections;
}

function textOf({ type, content, children }: Token): string {
  if (type.endsWith("break")) return " ";
  if (type === "html_inline" && /^<(?:!--|br)/.test(content)) return " ";
  return children === null ? content.replaceAll(/\s+/g, " ") : children.map(textOf).join("");
}
