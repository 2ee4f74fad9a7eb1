/** Role definitions and role assignments in Azure Resource Manager. The caller chooses the ID of an assignment. */
import { hash } from "node:crypto";
import { OutsideChange } from "@strongroom/logical";
import { type Json, objectOf, type ProviderApi, textOf } from "@strongroom/network/provider";
import { toUuid } from "@strongroom/runtime";
import { equalTo, listAll } from "./azure-directory.ts";
import { ProviderCalls, requiredText, type Work } from "./provider-calls.ts";
import { type AzureAccess, azureEndpoint } from "./providers/azure-access.ts";

/** The role of the service principal that has the mark. */
export type Assignment = {
  readonly mark: string;
  readonly roleId: string;
  readonly scope: string;
  /** The name that another server has given it. By default it follows from the other members. */
  readonly name?: string;
};

const PROVIDER = "providers/Microsoft.Authorization";
const VERSION = "api-version=2022-04-01";

/** Each method throws `LogicalError`. */
export class AzureAssignments {
  readonly #calls: ProviderCalls;
  readonly #base: string;

  constructor(api: ProviderApi, access: AzureAccess, work: Work) {
    this.#calls = new ProviderCalls(api, work);
    this.#base = azureEndpoint(access, "management");
  }

  /** Returns the definition with this ID, or without one those with this name that can be assigned at the scope. */
  async definitions({
    id,
    name,
    scope,
  }: Record<"id" | "name" | "scope", string>): Promise<{ id: string; name: string }[]> {
    const action = "read the role definitions";
    const search = `${this.#url(`${scope}/${PROVIDER}/roleDefinitions`)}&$filter=${equalTo("roleName", name)}`;
    const found: readonly (Json | undefined)[] =
      id === ""
        ? await listAll(this.#calls, action, search)
        : [await this.#calls.find(action, { method: "GET", url: this.#url(id) })];
    return found
      .filter((json) => json !== undefined)
      .map((json) => ({ id: requiredText(json, "id"), name: requiredText(objectOf(json["properties"]), "roleName") }));
  }

  /** Returns the ID of the service principal that has the assignment, or "". */
  async principalOf(assignment: Assignment): Promise<string> {
    const { status, json } = await this.#calls.send({ method: "GET", url: this.#urlOf(assignment) });
    return status === 200 ? textOf(objectOf(json["properties"])["principalId"]) : "";
  }

  assign(assignment: Assignment, principalId: string): OutsideChange<void> {
    return new OutsideChange(async () => {
      const answer = await this.#calls.send({
        method: "PUT",
        url: this.#urlOf(assignment),
        body: { properties: { roleDefinitionId: assignment.roleId, principalId, principalType: "ServicePrincipal" } },
        isRepeatable: true,
        waitsOn: ({ code }) => code === "PrincipalNotFound",
      });
      if (answer.code !== "RoleAssignmentExists") this.#calls.bodyOf(`assign a role at ${assignment.scope}`, answer);
    });
  }

  /** The result is false if there is no such assignment. */
  remove(assignment: Assignment): OutsideChange<boolean> {
    return new OutsideChange(async () => {
      const url = this.#urlOf(assignment);
      const answer = await this.#calls.send({ method: "DELETE", url, isRepeatable: true });
      if (answer.status === 204 || answer.status === 404) return false;
      // A mount that may not delete assignments at the scope has not been able to create this one either.
      if (answer.status === 403 && (await this.#calls.send({ method: "GET", url })).status === 404) return false;
      this.#calls.bodyOf(`remove a role at ${assignment.scope}`, answer);
      return true;
    });
  }

  #urlOf({ mark, roleId, scope, name }: Assignment): string {
    const digest = hash("sha256", JSON.stringify([mark, roleId, scope]).toLowerCase(), "buffer");
    return this.#url(`${scope}/${PROVIDER}/roleAssignments/${name ?? toUuid(digest.subarray(0, 16))}`);
  }

  #url(path: string): string {
    const segments = path.split("/").filter((segment) => segment !== "");
    return `${this.#base}/${segments.map(encodeURIComponent).join("/")}?${VERSION}`;
  }
}
