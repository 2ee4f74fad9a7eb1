/** The PostgreSQL that the pages describe. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { type RunningService, startService } from "@strongroom/network/testing";
import { PostgresClient } from "@strongroom/secrets/testing";

/** Runs the blocks of SQL in the database guide and in `page`, which is a path from the root of the repository. */
export async function startPostgres(page: string): Promise<RunningService> {
  const query = (port: number, sql: string): Promise<unknown> => new PostgresClient(() => port).query(sql);
  const service = await startService("postgres", (port) => query(port, "SELECT 1"));
  for (const each of new Set(["docs/guides/engines/database.md", page])) {
    const text = readFileSync(resolve(import.meta.dirname, "../../..", each), "utf8");
    for (const [, sql = ""] of text.matchAll(/^```sql\n(.*?)^```$/gms)) {
      await query(service.port, `DO $$ BEGIN ${sql} END $$`);
    }
  }
  return service;
}
