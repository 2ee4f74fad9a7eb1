import "./styles/base.css";
import "./styles/controls.css";
import "./styles/surfaces.css";
import { QueryClientProvider } from "@tanstack/react-query";
import { createRoot } from "react-dom/client";
import { Router } from "wouter";
import { BASE, inNamespace, useEscapedLocation } from "./api/location.ts";
import { queries } from "./api/queries.ts";
import { superviseDrafts } from "./session/drafts.ts";
import { superviseSessions } from "./session/lifetime.ts";
import { sessions } from "./session/store.ts";
import { App } from "./shell/app.tsx";

// An `await` at the top level would deadlock with the pages, which import from this chunk.
void sessions.join().then(() => {
  superviseSessions();
  superviseDrafts();
  createRoot(document.getElementById("root") as HTMLElement).render(
    <QueryClientProvider client={queries}>
      <Router base={BASE} hook={useEscapedLocation} hrefs={inNamespace}>
        <App />
      </Router>
    </QueryClientProvider>,
  );
});
