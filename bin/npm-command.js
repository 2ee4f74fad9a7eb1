#!/usr/bin/env -S node --
/**
 * The command that npm links. It is JavaScript, because npm cannot start a shell script on Windows. On the other systems,
 * `npm-install.js` replaces this file with the launcher.
 */
import { existsSync } from "node:fs";

const entry = ["../apps/cli/bin/strongroom.js", "../lib/bin/strongroom.js"]
  .map((path) => new URL(path, import.meta.url))
  .find((url) => existsSync(url));

if (entry === undefined) {
  process.stderr.write(
    "strongroom: this installation is incomplete, because npm ran no scripts. Install it with --ignore-scripts=false.\n",
  );
  process.exitCode = 1;
} else {
  await import(entry.href);
}
