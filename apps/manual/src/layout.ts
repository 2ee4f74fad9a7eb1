/** The HTML around a page's text. */
import type { Assets } from "./assets.ts";
import { escapeHtml, type Rendered, type Section } from "./markdown.ts";
import { PARTS, type Page, trailOf } from "./outline.ts";
import { addressOf, linkBetween } from "./sources.ts";

const SEARCH = `<dialog aria-label="Search the manual">
<div class="field"><input type="search" role="combobox" aria-label="Search the manual" aria-controls="search:results" aria-expanded="false" aria-autocomplete="list" placeholder="Search the manual" autocomplete="off" spellcheck="false"><button type="button">Close</button></div>
<div class="options"><span role="status"></span><label><input type="checkbox"> Include internals</label></div>
<div id="search:results" role="listbox" aria-label="Results"></div>
</dialog>`;

/** The ids of the layout contain a colon, which no anchor of a heading does. */
export function layout({ page, html, sections }: Rendered, assets: Assets): string {
  const href = (to: string): string => linkBetween({ from: addressOf(page.path), to });
  const trail = trailOf(page);
  const [front = page, part] = trail;
  const link = (to: Page, text = PARTS.get(to.path) ?? to.title): string => {
    const current = to === page ? ' aria-current="page"' : trail.includes(to) ? ' aria-current="true"' : "";
    return `<a href="${href(addressOf(to.path))}"${current}>${escapeHtml(text)}</a>`;
  };
  // Only the parts and the folders around the page are unfolded.
  const tree = ({ children }: Page): string => {
    const items = children.map((child) => {
      if (child.children.length === 0) return `<li>${link(child)}</li>`;
      const isUnfolded = trail.includes(child) || PARTS.has(child.path);
      return `<li class="folder">${link(child)}${isUnfolded ? tree(child) : ""}</li>`;
    });
    return `<ul>${items.join("")}</ul>`;
  };
  const crumbs = trail.slice(1, -1).map((above) => link(above));
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escapeHtml(page.title)}${page === front ? "" : " · Strongroom"}</title>
<link rel="icon" href="${href(assets.logo)}">
<link rel="stylesheet" href="${href(assets.styles)}">
<script defer src="${href(assets.script)}"></script>
</head>
<body>
<header>
<a class="skip" href="#page:text">Skip to the text</a>
<a class="brand" href="${href("index.html")}"><img src="${href(assets.logo)}" alt="" width="28" height="28">Strongroom <span>manual</span></a>
<nav class="parts" aria-label="Parts">${front.children.map((each) => link(each)).join("")}</nav>
<button type="button" class="search" aria-keyshortcuts="/" hidden>Search <kbd aria-hidden="true">/</kbd></button>
<button type="button" class="menu" popovertarget="page:list">Pages</button>
</header>
<div class="columns">
<nav id="page:list" class="pages" aria-label="Pages" popover>${tree(part?.children.length ? part : front)}</nav>
<main id="page:text" tabindex="-1">
${crumbs.length === 0 ? "" : `<nav class="crumbs" aria-label="Breadcrumbs">${crumbs.join("")}</nav>`}
${html}</main>
${contents(sections)}
</div>
${SEARCH}
</body>
</html>
`;
}

function contents(sections: readonly Section[]): string {
  const items = sections
    .filter(({ level }) => level === 2 || level === 3)
    .map(({ level, anchor, heading }) => `<li class="h${level}"><a href="#${anchor}">${escapeHtml(heading)}</a></li>`);
  if (items.length < 2) return "";
  return `<nav class="contents" aria-label="On this page"><p>On this page</p><ul>${items.join("")}</ul></nav>`;
}
