import { QueryClientProvider } from "@tanstack/react-query";
import { createRoot, type Root } from "react-dom/client";
import { Router } from "wouter";
import { BASE, inNamespace, useEscapedLocation } from "../api/location.ts";
import { queries } from "../api/queries.ts";
import { App } from "./app.tsx";

/** Renders the console into the element `root` of the document. */
export function renderConsole(): Root {
  const root = createRoot(document.getElementById("root") as HTMLElement);
  root.render(
    <QueryClientProvider client={queries}>
      <Router base={BASE} hook={useEscapedLocation} hrefs={inNamespace}>
        <App />
      </Router>
    </QueryClientProvider>,
  );
  return root;
}
