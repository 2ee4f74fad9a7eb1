import "./styles/base.css";
import "./styles/controls.css";
import "./styles/surfaces.css";
import { superviseDrafts } from "./session/drafts.ts";
import { superviseSessions } from "./session/lifetime.ts";
import { sessions } from "./session/store.ts";
import { renderConsole } from "./shell/root.tsx";

// An `await` at the top level would deadlock with the pages, which import from this chunk.
void sessions.join().then(() => {
  superviseSessions();
  superviseDrafts();
  renderConsole();
});
