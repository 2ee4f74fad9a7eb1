/** Adds the search and the buttons that copy code. The pages can be read without this script. */
import { element, required } from "./elements.ts";
import { SearchDialog } from "./search-dialog.ts";

const search = new SearchDialog();
const opener = required("button.search", document);
opener.hidden = false;
opener.addEventListener("click", () => search.open());
document.addEventListener("keydown", (event) => {
  const isShortcut = event.ctrlKey || event.metaKey ? event.key === "k" : event.key === "/";
  if (!isShortcut || document.querySelector("dialog[open]") !== null) return;
  event.preventDefault();
  search.open();
});

const pages = required(".pages", document);
const current = pages.querySelector<HTMLElement>("[aria-current=page]");
pages.scrollTop = (current?.offsetTop ?? 0) - pages.clientHeight / 2;

// Browsers offer the clipboard only over TLS, on loopback and on a disk.
for (const block of isSecureContext ? document.querySelectorAll(".code") : []) {
  const commands = [...block.querySelectorAll(".hljs-command")].map(({ textContent }) => textContent);
  const text = commands.join("\n") || block.textContent.trimEnd();
  const button = element("button", { type: "button", ariaLive: "polite" }, "Copy");
  button.addEventListener("click", () => {
    navigator.clipboard.writeText(text).then(
      () => button.replaceChildren("Copied"),
      () => button.replaceChildren("Not copied"),
    );
  });
  button.addEventListener("blur", () => button.replaceChildren("Copy"));
  block.append(button);
}

// Not every browser unfolds the element that a link leads to.
for (const link of document.querySelectorAll(".footnote-ref a")) {
  link.addEventListener("click", () => required("details.tests", document).setAttribute("open", ""));
}
