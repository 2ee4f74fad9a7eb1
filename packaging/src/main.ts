/** `npm run package [-- PART...]`: builds what is released from the sources, by default everything, in `dist`. */
import { mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { archive, SYSTEMS } from "./archive.ts";
import { bundle } from "./bundle.ts";
import { writeChecksums } from "./checksums.ts";
import { commandPackage } from "./command-package.ts";
import { debianPackage } from "./debian.ts";
import { buildLibrary, CLIENT_LIBRARY, LIBRARIES, libraryPackage } from "./library-package.ts";
import { SOURCE_LIBRARIES, sourcePackage } from "./source-package.ts";

/** `code` is the bundle without the manual, for tests. Every other part that needs the bundle gets all of it. */
const PARTS = [
  "code",
  "bundle",
  "exports",
  "client",
  "audit",
  "go",
  "python",
  "npm",
  ...SYSTEMS.map(({ part }) => part),
];

const USAGE = `Usage: npm run package [-- PART...]

Builds these parts in the folder dist, by default all:

  x64, arm64           the archive for Linux and the Debian package
  macos, windows       the archives for macOS on arm64 and x64, and for Windows on x64
  npm                  the npm package of the command
  client, go, python   the client libraries for Node, Go and Python
  audit                the library for auditors
  bundle               only the folder lib; "code" leaves out the manual
  exports              the folder lib, with the client library that the npm package exports
`;

const root = resolve(import.meta.dirname, "../..");
const release = resolve(root, "dist");
const given = process.argv.slice(2);
const unknown = given.find((part) => !PARTS.includes(part));

if (unknown === undefined) {
  const parts = new Set(given.length === 0 ? PARTS : given);
  mkdirSync(release, { recursive: true });
  const libraries = LIBRARIES.filter(({ workspace }) => parts.has(workspace));
  for (const library of libraries) await libraryPackage(root, release, library);
  const languages = SOURCE_LIBRARIES.filter((language) => parts.has(language));
  for (const language of languages) sourcePackage(root, release, language);
  const withManual = parts.size > libraries.length + languages.length + Number(parts.has("code"));
  if (withManual || parts.has("code")) await bundle(root, { withManual });
  const systems = SYSTEMS.filter(({ part }) => parts.has(part));
  const hasCommand = parts.has("npm") || systems.length > 0;
  if (hasCommand || parts.has("exports"))
    await buildLibrary({ root, release, directory: resolve(root, "lib/client") }, CLIENT_LIBRARY);
  if (hasCommand) {
    const files = commandPackage(root, release);
    for (const system of systems) {
      const unpacked = archive(root, release, files, system);
      if (system.debian === undefined) continue;
      if (process.platform === "linux") debianPackage(root, release, unpacked, system.debian);
      else process.stderr.write(`The Debian package for ${system.debian} is left out: it is built on Linux.\n`);
    }
  }
  writeChecksums(release);
} else if (/^--?h(?:elp)?$/.test(unknown)) {
  process.stdout.write(USAGE);
} else {
  process.stderr.write(`There is no part "${unknown}".\n\n${USAGE}`);
  process.exitCode = 1;
}
