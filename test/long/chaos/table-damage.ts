/** Damages the files of a node's table, as a failing disk would. */
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";

const FLIPS_A_FILE = 500;

/** Returns the paths of the table's files whose names match. */
export function tableFiles(dataDirectory: string, names: RegExp): readonly string[] {
  const folders = readdirSync(dataDirectory).filter((name) => /^state-[\d-]+$/.test(name));
  return folders.flatMap((folder) =>
    whileItExists(() => readdirSync(join(dataDirectory, folder)))
      .filter((name) => names.test(name))
      .map((name) => join(dataDirectory, folder, name)),
  );
}

/** Flips bits all over the table files whose names match, and returns their paths. The node may be running. */
export function damageTable(dataDirectory: string, names: RegExp): readonly string[] {
  return tableFiles(dataDirectory, names).flatMap((path) => whileItExists(() => [flipBits(path)]));
}

/** Writes in place, since LevelDB maps its files into memory. */
function flipBits(path: string): string {
  const file = openSync(path, "r+");
  const bytes = readFileSync(file);
  for (let at = 0; at < bytes.length; at += Math.ceil(bytes.length / FLIPS_A_FILE))
    writeSync(file, Buffer.of(bytes.readUInt8(at) ^ 4), 0, 1, at);
  closeSync(file);
  return path;
}

/** A running node deletes files when it compacts them, and folders when it receives a state. */
function whileItExists(read: () => readonly string[]): readonly string[] {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return [];
  }
}
