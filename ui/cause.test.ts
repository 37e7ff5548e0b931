import { expect, it } from "vitest";
import { parseCause } from "./cause.ts";

const request = "HTTP GET http://10.0.0.12:31006/health: ";

it.each([
	[`${request}500 Internal Server Error Output: pool exhausted: postgres`, "500", "pool exhausted:", "postgres"],
	[`${request}503 Service Unavailable Output: {"status":"down","error":"cache is no`, "503", "cache is no", ""],
	[`${request}502 Bad Gateway Output: <html><head>`, "502", "Bad Gateway", ""],
	[`${request}429 Too Many Requests Output:`, "429", "Too Many Requests", ""],
	['Get "http://a/b": dial tcp 10.0.0.1:80: connect: connection refused', "", "connection refused", "at 10.0.0.1:80"],
	["web-1: the balancer cannot connect to [::1]:80: timed out", "", "timed out", "at [::1]:80"],
	["503", "503", "", ""],
	["5030 files are open", "", "5030 files are open", ""],
	["Agent not live or unreachable", "", "The agent is unreachable", ""],
	["", "", "", ""],
])("finds the cause in %j", (reason, code, lead, rest) => {
	expect(parseCause(reason)).toEqual({ code, lead, rest });
});
