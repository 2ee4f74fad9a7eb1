/** Logs in with the connection's client certificate. */
import { dataMembers, jsonOf } from "../input/data-arguments.ts";
import type { LoginMethod } from "./login-method.ts";

export const certLogin: LoginMethod = async (context, { api, mount, data }) => {
  const body = jsonOf(await dataMembers(context, data));
  return (await api.call({ method: "POST", path: `${mount}/login`, body })).json ?? {};
};
