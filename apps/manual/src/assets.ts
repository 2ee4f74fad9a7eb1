/** Writes the files that every page loads. Their names contain a hash, so that browsers may keep them. */
import { hash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { rolldown } from "rolldown";
import { FONT, LOGO } from "./inputs.ts";

/** Addresses in the site. */
export interface Assets {
  readonly logo: string;
  readonly styles: string;
  readonly script: string;
}

const STYLES = ["base", "frame", "text", "search"];

export async function writeAssets(root: string, directory: string): Promise<Assets> {
  mkdirSync(join(directory, "assets"), { recursive: true });
  const write = (extension: string, bytes: Buffer | string): string => {
    const address = `assets/${hash("sha256", bytes).slice(0, 12)}.${extension}`;
    writeFileSync(join(directory, address), bytes);
    return address;
  };
  const own = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
  const font = basename(write("woff2", readFileSync(FONT)));
  const styles = STYLES.map((name) => readFileSync(own(`styles/${name}.css`), "utf8")).join("\n");
  await using bundle = await rolldown({ input: own("browser/main.ts") });
  // A page on a disk cannot load a module.
  const { output } = await bundle.generate({ format: "iife", minify: true });
  return {
    logo: write("svg", readFileSync(join(root, LOGO))),
    styles: write("css", styles.replace("inter.woff2", font)),
    script: write("js", output[0].code),
  };
}
