/** The normalizer for the path of a mount, an audit device or a namespace, which clients write with and without a slash. */
export function withoutTrailingSlash(path: string): string {
  return path.endsWith("/") ? path.slice(0, -1) : path;
}
