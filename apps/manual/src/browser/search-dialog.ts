/** The dialog of the search: a field, the switch for internals, and results that the arrow keys walk through. */
import { element, required } from "./elements.ts";
import type { Entry } from "./entry.ts";
import { type Hit, SearchIndex } from "./search-index.ts";
import { termsOf, WORD } from "./terms.ts";

const HITS_SHOWN = 30;
const EXCERPT = { wordsBefore: 8, words: 26, characters: 300 };

export class SearchDialog {
  readonly #dialog = required<HTMLDialogElement>("dialog", document);
  readonly #field = required<HTMLInputElement>("[type=search]", this.#dialog);
  readonly #internals = required<HTMLInputElement>("[type=checkbox]", this.#dialog);
  readonly #status = required("[role=status]", this.#dialog);
  readonly #list = required("[role=listbox]", this.#dialog);
  readonly #front = required<HTMLAnchorElement>(".brand", document).href;
  readonly #index = new SearchIndex();
  readonly #loads = new Map<string, Promise<void>>();
  #selected = 0;

  constructor() {
    this.#dialog.addEventListener("input", () => void this.#update());
    this.#field.addEventListener("keydown", (event) => this.#press(event));
    this.#dialog.addEventListener("click", ({ target }) => {
      if (target === this.#dialog || (target as Element).closest("a, button")) this.#dialog.close();
    });
  }

  open(): void {
    this.#dialog.showModal();
    this.#field.select();
    void this.#update();
  }

  async #update(): Promise<void> {
    const scopes = this.#internals.checked ? ["default", "internals"] : ["default"];
    if (scopes.some((scope) => !this.#loads.has(scope))) this.#status.textContent = "Loading…";
    try {
      await Promise.all(scopes.map((scope) => this.#load(scope)));
    } catch {
      this.#status.textContent = "The search could not be loaded. Type to try again.";
      return;
    }
    const query = this.#field.value.trim();
    const hits = this.#index.find(query, this.#internals.checked);
    this.#list.replaceChildren(...hits.slice(0, HITS_SHOWN).map((hit, at) => this.#option(hit, at)));
    this.#field.ariaExpanded = String(hits.length > 0);
    this.#status.textContent = query === "" ? "Type a task, a command, a field or an error code." : summary(hits);
    this.#select(0);
  }

  #load(scope: string): Promise<void> {
    const load =
      this.#loads.get(scope) ??
      new Promise<readonly Entry[]>((resolve, reject) => {
        document.addEventListener(scope, (event) => resolve((event as CustomEvent).detail), { once: true });
        const script = element("script", { src: new URL(`search/${scope}.js`, this.#front).href });
        script.addEventListener("error", () => {
          this.#loads.delete(scope);
          reject(new Error(`${script.src} was not loaded`));
        });
        document.head.append(script);
      }).then((entries) => this.#index.add(entries, scope === "internals"));
    this.#loads.set(scope, load);
    return load;
  }

  #option({ entry, terms }: Hit, at: number): HTMLElement {
    const { id, place, title, heading, text } = entry;
    const matches = (word: string): boolean => termsOf(word).some((term) => terms.includes(term));
    return element(
      "a",
      { id: `search:${at}`, href: new URL(id, this.#front).href, role: "option", tabIndex: -1 },
      element("small", {}, [place, heading && title].filter(Boolean).join(" › ")),
      element("strong", {}, ...marked(heading || title, matches)),
      element("span", {}, ...marked(excerpt(text, matches), matches)),
    );
  }

  #press(event: KeyboardEvent): void {
    if (event.isComposing) return;
    if (event.key === "ArrowDown") this.#select(this.#selected + 1);
    else if (event.key === "ArrowUp") this.#select(this.#selected - 1);
    else if (event.key === "Enter") this.#list.querySelector<HTMLElement>("[aria-selected=true]")?.click();
    // A search field would only empty itself.
    else if (event.key === "Escape") this.#dialog.close();
    else return;
    event.preventDefault();
  }

  #select(index: number): void {
    const options = [...this.#list.children];
    this.#selected = (index + options.length) % Math.max(1, options.length);
    for (const [at, option] of options.entries()) option.ariaSelected = String(at === this.#selected);
    const selected = options[this.#selected];
    this.#field.setAttribute("aria-activedescendant", selected?.id ?? "");
    selected?.scrollIntoView({ block: "nearest" });
  }
}

function summary({ length }: readonly Hit[]): string {
  if (length > HITS_SHOWN) return `The best ${HITS_SHOWN} results`;
  return length === 1 ? "1 result" : `${length === 0 ? "No" : length} results`;
}

/** Returns the words around the first match. */
function excerpt(text: string, matches: (word: string) => boolean): string {
  const words = text.split(" ");
  const first = words.findIndex((word) => word.match(WORD)?.some(matches));
  const from = Math.max(0, first - EXCERPT.wordsBefore);
  const to = from + EXCERPT.words;
  return `${from > 0 ? "… " : ""}${words.slice(from, to).join(" ").slice(0, EXCERPT.characters)}${to < words.length ? " …" : ""}`;
}

function marked(text: string, matches: (word: string) => boolean): readonly (Node | string)[] {
  return text.split(/([\p{L}\p{N}_]+)/u).map((part) => (matches(part) ? element("mark", {}, part) : part));
}
