/** The console as a tab that tests open and close. This file loads only where a DOM and a loader for `.tsx` exist. */
import { queries } from "../api/queries.ts";
import { withdrawUndo } from "../api/undo.ts";
import { superviseDrafts } from "../session/drafts.ts";
import { begin, superviseSessions } from "../session/lifetime.ts";
import { sessions } from "../session/store.ts";
import { renderConsole } from "../shell/root.tsx";

superviseSessions();
superviseDrafts();

/** Shows the page of the current address, logged in unless the token is null. The result closes the tab. */
export async function openTab(token: string | null): Promise<() => void> {
  if (token !== null) await begin(token);
  const root = renderConsole();
  return () => {
    root.unmount();
    sessions.end("logout");
    [sessions.ended, sessions.lastWay] = [undefined, undefined];
    queries.clear();
    withdrawUndo();
  };
}
