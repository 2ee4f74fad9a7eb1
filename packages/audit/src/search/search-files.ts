/** Searches the files of a device, or copies of a node's audit directory, without a server. */
import { statSync } from "node:fs";
import { asError, StrongroomError } from "@strongroom/runtime";
import { LineSplitter, readPlainOrGzip, recordFilesIn } from "../verify-files.ts";
import { Collector } from "./collector.ts";
import { Coverage } from "./coverage.ts";
import type { SearchPage, SearchQuery } from "./types.ts";

/** A file cannot be read to its end, or no file has an audit record. */
class AuditFileError extends StrongroomError {
  readonly code = "bad_audit_file";
}

/** `paths` are files, plain or gzipped, and directories of them, in any order. Throws `AuditFileError` and Node's errors. */
export async function searchFiles(paths: readonly string[], query: SearchQuery): Promise<SearchPage> {
  const [collector, coverage] = [new Collector(query, true), new Coverage()];
  await readFiles(paths, (lines) => {
    collector.read(lines);
    coverage.read(lines);
  });
  if (coverage.spans().size === 0) throw new AuditFileError(`there are no audit records in ${paths.join(", ")}`);
  const page = collector.page();
  return { ...page, gaps: [...page.gaps, ...coverage.gaps(query)] };
}

/**
 * Passes on whole lines of the files that `searchFiles` would read, and throws like it. An incomplete last line is left
 * out: a server may be writing it.
 */
export async function readFiles(paths: readonly string[], onLines: (lines: Buffer) => void): Promise<void> {
  for (const file of paths.flatMap(filesOf)) {
    const splitter = new LineSplitter(onLines);
    await readPlainOrGzip(file, splitter).catch((cause: unknown) => {
      throw new AuditFileError(asError(cause).message, { cause });
    });
    if (splitter.isOverlong) throw new AuditFileError(`${file}: a line is too long for an audit record`);
  }
}

function filesOf(path: string): readonly string[] {
  const given = statSync(path);
  if (given.isDirectory()) return recordFilesIn(path);
  if (given.isFile()) return [path];
  throw new AuditFileError(`${path} is neither a file nor a directory`);
}
