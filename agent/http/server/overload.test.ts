import { expect, it } from "vitest";
import { isVital } from "./overload.ts";

it.each([
	["PUT /v1/session/renew/6c4e7a0e?wait=1s", true],
	["PUT /v1/agent/check/pass/service:web", true],
	["PUT /v1/agent/check/update/ttl", true],
	// The requests that Consul's clients send to watch a lock or a semaphore (first without an index, then with one) and
	// to release it.
	["GET /v1/kv/service/leader?consistent=", true],
	["GET /v1/kv/service/leader?consistent=&index=17", true],
	["GET /v1/kv/service/?consistent=&index=17&recurse=", true],
	["PUT /v1/kv/service/leader?flags=1&release=6c4e7a0e", true],
	["GET /v1/kv/service/leader?index=17", false],
	["PUT /v1/kv/consistent", false],
	["PUT /v1/agent/check/register", false],
	["GET /v1/kv/a HTTP/1.1\r\nReferer: /?consistent", false],
])("%s: %s", (beginning, expected) => {
	expect(isVital(beginning)).toBe(expected);
});
