/** Builds the web console with Vite. */
import { join } from "node:path";

/** Writes the files to `directory`. Returns the paths of the modules and fonts that they contain. */
export async function buildConsole(root: string, directory: string): Promise<readonly string[]> {
  const { build } = await import("vite");
  const folder = join(root, "apps/console");
  const result = await build({ root: folder, logLevel: "error", build: { outDir: directory, emptyOutDir: true } });
  const files = [result].flat().flatMap((each) => ("output" in each ? each.output : []));
  return files.flatMap((file) =>
    file.type === "chunk"
      ? file.moduleIds.filter((id) => id.startsWith("/"))
      : file.originalFileNames.map((name) => join(folder, name)),
  );
}
