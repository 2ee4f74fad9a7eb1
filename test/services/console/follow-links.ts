/** Opens every page that links lead to, and collects the refusals on the way. */
import type { Page, Request } from "playwright-core";
import { expect } from "vitest";

const MOST_PAGES = 80;
/** Links that open a new tab lead to the manual. */
const LINKS = `[...document.querySelectorAll('a[href^="/ui"]:not([target])')].map((a) => a.getAttribute("href"))`;
/** A page may start its next request only when it has rendered the last answer. */
const RENDERED = `new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(() =>
  resolve(!document.querySelector(".state > .spinner")))))`;

/** Begins at the page that is shown. It fails if there are too many pages to open them all. */
export async function followLinks(page: Page): Promise<{ visited: string[]; refusals: string[] }> {
  const pending = new Set<Request>();
  const refusals: string[] = [];
  let [current, started] = ["", 0];
  page.on("request", (request) => {
    pending.add(request);
    started++;
  });
  page.on("requestfinished", (request) => pending.delete(request));
  page.on("requestfailed", (request) => pending.delete(request));
  page.on("response", (response) => {
    const { pathname, search } = new URL(response.url());
    if (response.status() === 403) refusals.push(`${current}: 403 for ${pathname}${search}`);
  });
  const isSettled = async (): Promise<boolean> => {
    const [before, wasIdle] = [started, pending.size === 0];
    return (await page.evaluate<boolean>(RENDERED)) && wasIdle && started === before;
  };

  await page.reload();
  const found = new Set([new URL(page.url()).pathname + new URL(page.url()).search]);
  for (current of found) {
    await page.evaluate(`history.pushState(null, "", ${JSON.stringify(current)})`);
    await page.getByRole("heading").first().waitFor();
    await expect.poll(isSettled, { interval: 1, timeout: 30_000 }).toBe(true);
    const shown = [page.getByRole("alert"), page.getByText("This page does not exist")];
    for (const each of shown) refusals.push(...(await each.allInnerTexts()).map((text) => `${current}: ${text}`));
    for (const href of await page.evaluate<string[]>(LINKS)) found.add(href);
    expect(found.size).toBeLessThan(MOST_PAGES);
  }
  return { visited: [...found], refusals };
}
