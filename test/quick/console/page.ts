/**
 * Reads and uses the page as a person does, by labels and roles. An open dialog hides the rest. Each step waits until its
 * control is there and ready.
 */
import { setImmediate, setTimeout } from "node:timers/promises";
import type { Element, HTMLElement, HTMLInputElement, HTMLSelectElement, Node } from "happy-dom";
import { expect } from "vitest";
import { window } from "./window.ts";

const { document } = window;
const POLL = { interval: 15 };
const INLINE = ["A", "CODE", "STRONG"];
const CONTROLS = "button, a, [role=option]";

/** Returns the text that a node shows. Each time is `TIME`. */
export function text(): string {
  return textOf(front());
}

function textOf(node: Node | null | undefined): string {
  const partsOf = (each: Node): string => {
    if (!(each instanceof window.Element)) return each.textContent;
    const { tagName } = each;
    if (tagName === "TIME") return "TIME";
    if (["svg", "SELECT", "TEXTAREA"].includes(tagName) || each.hasAttribute("hidden")) return " ";
    const inner = [...each.childNodes].map(partsOf).join("");
    return INLINE.includes(tagName) || each.matches(".command code span") ? inner : ` ${inner} `;
  };
  return node === null || node === undefined ? "" : partsOf(node).replaceAll(/\s+/g, " ").trim();
}

/** Waits until `read` returns the value. */
export async function shows(read: () => unknown, expected: unknown): Promise<void> {
  await expect.poll(read, POLL).toEqual(expected);
}

/** Waits for each text in turn. */
export async function sees(...texts: readonly string[]): Promise<void> {
  for (const each of texts) await expect.poll(() => text(), POLL).toContain(each);
}

/** The rows of a table or the items of a list. Bars stand between the cells. */
export function rows(label: string): () => string[] {
  return () => {
    const list = all("table, ul, ol, nav, [role=listbox]").find((each) => each.getAttribute("aria-label") === label);
    if (list === undefined) return [];
    if (list.tagName !== "TABLE") return all(list.tagName === "NAV" ? "a" : "li, [role=option]", list).map(textOf);
    return all("tbody tr", list).map((row) => all("td", row).map(textOf).filter(Boolean).join(" | "));
  };
}

export function notices(): string[] {
  return all(".notice").map(textOf);
}

/** The equivalent commands, without the program's name. */
export function commands(): string[] {
  return all(".command code").map((each) => each.textContent.replace(/^strongroom /, ""));
}

/** The buttons and the links that look like them, except those that only show or copy a text. */
export function actions(): string[] {
  return all(".button")
    .filter((each) => each.closest("nav") === null)
    .map(nameOf)
    .filter((name) => !/^(?:Guide$|Show |Hide |Copy (?!or move$|to$|secret$|folder$))/.test(name));
}

export function facts(): Record<string, string> {
  return Object.fromEntries(all("dt").map((name) => [textOf(name), textOf(name.nextElementSibling)]));
}

export function title(): string {
  return textOf(all("h1, h2")[0]);
}

/** The labels of the inputs. */
export function labels(): string[] {
  return all("label").map(textOf);
}

/** The address below `/ui/`. */
export function address(): string {
  return window.location.href.replace(/^.*?\/ui\/?/, "");
}

/** Presses a button, a link or an option. `near` is a text in its row or card. */
export async function press(name: string, near?: string): Promise<void> {
  const control = await controlNamed(name, near);
  control.focus();
  control.click();
}

/** Gives a button the second click of a double click. */
export async function clickAgain(name: string): Promise<void> {
  const click = new window.MouseEvent("click", { detail: 2, bubbles: true, cancelable: true });
  (await controlNamed(name)).dispatchEvent(click);
}

function controlNamed(name: string, near?: string): Promise<HTMLElement> {
  return found(`the control "${name}"`, () =>
    [...all(CONTROLS), ...(dialogs().length === 0 ? all(CONTROLS, document.querySelector("header")) : [])].find(
      (each) =>
        nameOf(each) === name &&
        !each.hasAttribute("disabled") &&
        each.getAttribute("aria-disabled") !== "true" &&
        (near === undefined || textOf(each.closest("tr, li, section")).includes(near)),
    ),
  );
}

/** Presses a button of the dialog, and waits until that has closed. */
export async function confirm(verb: string): Promise<void> {
  const dialog = await found("a dialog", () => dialogs().at(-1));
  await press(verb);
  await expect.poll(() => dialog.isConnected, { ...POLL, message: `the dialog stays after "${verb}"` }).toBe(false);
}

export function field(label: string): Promise<HTMLInputElement> {
  return found(`the field "${label}"`, () => {
    const tag = all("label").find((each) => textOf(each) === label);
    const tied = tag && (tag.querySelector("input") ?? document.getElementById(tag.getAttribute("for") ?? ""));
    const named = (): unknown =>
      all("input, textarea, select, [role=textbox]").find((each) => each.getAttribute("aria-label") === label);
    return (tied ?? named()) as HTMLInputElement | undefined;
  });
}

/** Types a text into each field, chooses an option by its text, or sets a checkbox. */
export async function fill(values: Readonly<Record<string, string | boolean>>): Promise<void> {
  for (const [label, value] of Object.entries(values)) {
    const input = await field(label);
    if (typeof value === "boolean") {
      expect(input.checked, label).toBe(!value);
      input.click();
    } else if (input instanceof window.HTMLSelectElement) await choose(input, value);
    else if (input.getAttribute("role") === "textbox") {
      await key("a", label, { ctrlKey: true });
      await paste(label, value);
    } else {
      // React has replaced the element's own setter, to ignore the changes that a script makes.
      Reflect.set(Object.getPrototypeOf(input), "value", value, input);
      input.dispatchEvent(new window.Event("input", { bubbles: true }));
    }
  }
}

export async function paste(label: string, pasted: string): Promise<void> {
  const clipboardData = new window.DataTransfer();
  clipboardData.setData("text/plain", pasted);
  (await field(label)).dispatchEvent(
    new window.ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }),
  );
}

/** Types a name into a combo box, and chooses the first entry that it offers. */
export async function pick(label: string, name: string): Promise<void> {
  await fill({ [label]: name });
  await found(`the choice "${name}"`, () => all("[role=option]").find((each) => textOf(each).startsWith(name)));
  await key("Enter", label);
}

/** Presses a key in a field, or outside of all. */
export async function key(name: string, label?: string, modifiers: object = {}): Promise<void> {
  const target = label === undefined ? document.body : await field(label);
  target.dispatchEvent(
    new window.KeyboardEvent("keydown", { key: name, bubbles: true, cancelable: true, ...modifiers }),
  );
}

/** Presses Enter in a field of a form that has no button. */
export async function submit(label: string): Promise<void> {
  (await field(label)).form?.requestSubmit();
}

/** Presses the button that copies a value, and returns the clipboard's text. */
export async function copied(name: string): Promise<string> {
  const { clipboard } = window.navigator;
  await clipboard.writeText("");
  await press(`Copy ${name}`);
  await expect.poll(() => clipboard.readText(), POLL).not.toBe("");
  return clipboard.readText();
}

async function choose(select: HTMLSelectElement, option: string): Promise<void> {
  const chosen = await found(`the option "${option}"`, () => [...select.options].find((each) => each.text === option));
  select.value = chosen.value;
  select.dispatchEvent(new window.Event("change", { bubbles: true }));
}

async function found<T>(what: string, find: () => T | undefined): Promise<T> {
  let result: T | undefined;
  const isThere = async (): Promise<boolean> => {
    if (find() === undefined) return false;
    // The effects of what has just appeared, or has just closed, run before a person could act.
    await setImmediate();
    await setTimeout();
    result = find();
    return result !== undefined;
  };
  await expect.poll(isThere, { ...POLL, message: `${what} is missing` }).toBe(true);
  return result as T;
}

function nameOf(control: Element): string {
  return control.getAttribute("aria-label") ?? textOf(control);
}

function dialogs(): HTMLElement[] {
  return all("[role=dialog]", document.body);
}

function front(): Element | null {
  return dialogs().at(-1) ?? document.querySelector("main");
}

function all(selector: string, within: Element | null = front()): HTMLElement[] {
  return [...(within?.querySelectorAll(selector) ?? [])] as HTMLElement[];
}

/** The entries of the menu. */
export function menu(): string[] {
  return all("nav[aria-label=Sections] a", document.body).map(textOf);
}
