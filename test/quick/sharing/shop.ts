/** The folder `shop/` of an office, and the wishes that the tests have for it. */
import { folder, Office } from "./office.ts";

export const SHOP = folder("secret/shop");
export const PROD = folder("secret/shop/prod");
export const DB = "secret/data/shop/db";
export const PROD_DB = "secret/data/shop/prod/db";
export const HOUR_MS = 3_600_000;

export const viewer = (name: string, at = SHOP) => ({ folder: at, name, role: "viewer" }) as const;
export const editor = (name: string, at = SHOP) => ({ folder: at, name, role: "editor" }) as const;
export const application = (
  name: string,
  method: "token" | "approle" | "kubernetes" | "github" | "gitlab" = "token",
) => ({
  ...viewer(name),
  method,
  environment: { VAULT_ADDR: "https://node:8200" },
});

export async function withAnn(namespace = ""): Promise<Office> {
  const office = await Office.open(namespace);
  await office.person("ann");
  return office;
}
