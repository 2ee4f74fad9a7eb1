/** What an engine with folders of secrets offers to the search for the names of keys. */
import type { RequestContext } from "./request.ts";

type Context = Pick<RequestContext, "storage" | "mount" | "nowMs">;

/** The hooks check no right. Their caller asks the policies about the paths that begin as declared, below the mount. */
export interface KeyNameHooks {
  /** Begins the path that lists a folder. */
  readonly listedAt: string;
  /** Returns the secrets of a folder, and its subfolders with a slash. */
  list(context: Context, folder: string): Promise<readonly string[]>;
  /** Returns the keys at the top of the current version. A deleted one has none. */
  keysOf(context: Context, name: string): readonly string[];
}
