import { chartValuesPage } from "./chart-values.ts";
import { commandsPage } from "./commands.ts";
import { conditionsPage } from "./conditions.ts";
import { configurationPage } from "./configuration.ts";
import { Descriptions } from "./descriptions.ts";
import { errorsPage } from "./errors.ts";
import { httpPages } from "./http.ts";
import { lackingPage } from "./lacking.ts";
import { libraryPage } from "./library.ts";
import { goLibrary } from "./library-go.ts";
import { nodeLibrary } from "./library-node.ts";
import { pythonLibrary } from "./library-python.ts";
import type { Page } from "./markdown.ts";
import { metricsPage } from "./metrics.ts";

/** Returns all generated pages, and the names on them that have no description. */
export async function reference(): Promise<{ pages: readonly Page[]; missing: readonly string[] }> {
  const descriptions = new Descriptions();
  const pages = [
    ...(await httpPages(descriptions)),
    await lackingPage(),
    await commandsPage(descriptions),
    await configurationPage(descriptions),
    metricsPage(descriptions),
    await conditionsPage(descriptions),
    chartValuesPage(descriptions),
    errorsPage(descriptions),
    ...[nodeLibrary(), goLibrary(), pythonLibrary()].map((library) => libraryPage(library, descriptions)),
  ];
  return { pages, missing: descriptions.missing };
}
