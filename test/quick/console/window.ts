/**
 * The window in which the console runs, and the loader of its sources. React and the router keep what they find when they
 * load, so a process has one window for all its test files.
 */
import { resolveObjectURL } from "node:buffer";
import { registerHooks } from "node:module";
import { BroadcastChannel } from "node:worker_threads";
import { type HTMLAnchorElement, Window } from "happy-dom";
import { transformSync } from "rolldown/utils";

export const window = new Window({
  settings: { navigation: { disableMainFrameNavigation: true, disableFallbackToSetURL: true } },
});
window.document.body.innerHTML = '<div id="root"></div>';

/** The files that the page has saved, by name. */
export const downloads = new Map<string, Promise<string>>();

window.HTMLAnchorElement.prototype.click = function (this: HTMLAnchorElement) {
  if (this.download === "") window.HTMLElement.prototype.click.call(this);
  else downloads.set(this.download, resolveObjectURL(this.href)?.text() ?? Promise.resolve(""));
};
// Nothing is laid out, and a long list renders only the rows that fit.
Object.defineProperty(window.HTMLElement.prototype, "clientHeight", { value: 600 });
// Nothing is painted either, so the charts get a canvas and paths that accept any call.
const blank = (): object => new Proxy({}, { get: () => () => undefined });
Object.defineProperty(window.HTMLCanvasElement.prototype, "getContext", { value: blank });

// This hook is registered after that of the mutants, so it gets their changes.
registerHooks({
  load(url, context, nextLoad) {
    if (/\.(?:css|svg)$/.test(url)) return { format: "module", source: 'export default "";', shortCircuit: true };
    if (!url.endsWith(".tsx")) return nextLoad(url, context);
    const { source } = nextLoad(url, { ...context, format: "module" });
    const text = typeof source === "string" ? source : new TextDecoder().decode(source);
    const { code, errors } = transformSync(url, text, { jsx: { runtime: "automatic" }, tsconfig: false });
    if (errors[0] !== undefined) throw errors[0];
    return { format: "module", source: code };
  },
});

const MEMBERS = [
  "window",
  "document",
  "location",
  "history",
  "navigator",
  "sessionStorage",
  "devicePixelRatio",
  "Window",
  "Node",
  "NodeFilter",
  "Element",
  "HTMLElement",
  "HTMLInputElement",
  "HTMLAnchorElement",
  "EventTarget",
  "Event",
  "CustomEvent",
  "WebSocket",
  "MutationObserver",
  "ResizeObserver",
];
const METHODS = [
  "addEventListener",
  "removeEventListener",
  "dispatchEvent",
  "scrollTo",
  "getComputedStyle",
  "matchMedia",
  "requestAnimationFrame",
  "cancelAnimationFrame",
];

/** Makes the window's members global, until the result is called. The files of a worker share their globals. */
export function enterWindow(): () => void {
  const { fetch } = globalThis;
  // Node loads its HTTP client on first use, and that must get Node's own `Event`.
  void new Headers();
  const members: Record<string, unknown> = {
    ...Object.fromEntries(MEMBERS.map((name) => [name, Reflect.get(window, name)])),
    ...Object.fromEntries(METHODS.map((name) => [name, Reflect.get(window, name).bind(window)])),
    isSecureContext: true,
    Path2D: new Proxy(Object, { construct: blank }),
    fetch: (path: string, options: RequestInit) => fetch(new URL(path, window.location.href), options),
    BroadcastChannel: class extends BroadcastChannel {
      constructor(name: string) {
        super(name);
        this.unref();
      }
    },
  };
  const before = Object.keys(members).map((name) => [name, Object.getOwnPropertyDescriptor(globalThis, name)] as const);
  for (const [name, value] of Object.entries(members)) {
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
  }
  return () => {
    for (const [name, descriptor] of before) {
      if (descriptor === undefined) Reflect.deleteProperty(globalThis, name);
      else Object.defineProperty(globalThis, name, descriptor);
    }
  };
}
