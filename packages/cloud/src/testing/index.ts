export { startApi, type TestRequest, type TestResponse } from "./api-server.ts";
