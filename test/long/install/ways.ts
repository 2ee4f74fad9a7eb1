/** The ways to install Strongroom. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { run } from "./command.ts";
import { installDebianPackage } from "./debian.ts";

export interface Installation {
  /** The path of the command. */
  readonly command: string;
  remove?(): Promise<void>;
}

/** Installs into the empty `folder` from the repository or its `dist`. Returns why, if this machine cannot do it. */
export type Way = (root: string, folder: string) => Promise<Installation | string>;

export const WAYS: Readonly<Record<string, Way>> = {
  async archive(root, folder) {
    await run("tar", ["-xzf", await released(root, /-linux-x64\.tar\.gz$/), "--strip-components=1"], { cwd: folder });
    return { command: join(folder, "bin/strongroom") };
  },

  async tarball(root, folder) {
    await run("npm", ["install", "--prefer-offline", await released(root, /^strongroom-[^-]*\.tgz$/)], { cwd: folder });
    return { command: join(folder, "node_modules/.bin/strongroom") };
  },

  async global(root, folder) {
    const tarball = await released(root, /^strongroom-[^-]*\.tgz$/);
    await run("npm", ["install", "--prefer-offline", "-g", "--prefix", folder, tarball], { cwd: folder });
    return { command: join(folder, "bin/strongroom") };
  },

  async git(root, folder) {
    const clone = join(folder, "clone.git");
    await run("git", ["clone", "--quiet", "--bare", root, clone], { cwd: folder });
    await run("npm", ["install", "--prefer-offline", `git+file://${clone}`], { cwd: folder });
    return { command: join(folder, "node_modules/.bin/strongroom") };
  },

  debian: async (root, folder) => installDebianPackage(await released(root, /_amd64\.deb$/), folder),
};

/** The path of a file in `dist`. Throws if `npm run package` has not built it. */
export async function released(root: string, name: RegExp): Promise<string> {
  const files = await readdir(join(root, "dist")).catch((): string[] => []);
  const file = files.find((each) => name.test(each));
  if (file === undefined) throw new Error(`dist has no file like ${name.source}: run npm run package`);
  return join(root, "dist", file);
}
