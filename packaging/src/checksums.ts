import { createHash } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Writes SHA256SUMS, for `sha256sum --check`, over the files in `directory`. */
export function writeChecksums(directory: string): void {
  const files = readdirSync(directory).filter((name) => /\.(tgz|tar\.gz|zip|deb)$/.test(name));
  const lines = files.sort().map((name) => {
    const digest = createHash("sha256")
      .update(readFileSync(join(directory, name)))
      .digest("hex");
    return `${digest}  ${name}\n`;
  });
  writeFileSync(join(directory, "SHA256SUMS"), lines.join(""));
}
