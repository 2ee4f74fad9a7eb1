import type { Place } from "../../components/layout.tsx";
import { type Entry, hrefOf } from "./store.ts";

/** Returns the places from the list of engines down to the entry itself. */
export function placesTo({ mount, name }: Entry): Place[] {
  const steps = [mount.path, ...(name.match(/[^/]+\/?/g) ?? [])];
  const places = steps.map((step, index) => ({
    text: step.replace(/\/$/, ""),
    href: hrefOf(steps.slice(0, index + 1).join("")),
  }));
  return [{ text: "Secrets", href: "/secrets" }, ...places];
}

/** Returns the title of an entry's page and the places above it. */
export function headingOf(entry: Entry): { title: string; crumbs: Place[] } {
  const crumbs = placesTo(entry);
  return { title: crumbs.pop()?.text ?? "", crumbs };
}
