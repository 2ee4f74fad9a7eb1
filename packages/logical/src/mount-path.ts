const PATH_MAX_BYTES = 512;
/** ASCII only, and no wildcard or template, so that a mount's name is unambiguous in policies and logs. */
const SEGMENT = /^(?!(?:\+|\.\.?)$)[\w.~+@:=,-]+$/;

/** True if a mount may have this path, which has no slash at the end. */
export function isMountPath(path: string): boolean {
  return path.length <= PATH_MAX_BYTES && path.split("/").every((segment) => SEGMENT.test(segment));
}
