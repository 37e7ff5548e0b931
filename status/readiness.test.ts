import { expect, it } from "vitest";
import type { ClusterStatus } from "../protocol/api/index.ts";
import { isReady } from "./readiness.ts";

it.each([
	["ok", [], 3, true],
	["warning", ["disk-low", "version-differs"], 3, true],
	["warning", ["disk-low", "maintenance"], 3, false],
	["warning", ["no-spare-server"], 2, true],
	["warning", ["no-spare-server"], 3, false],
	["warning", ["no-spare-server", "server-lost"], 2, false],
	["unknown", ["starting"], 3, false],
	["failure", ["backup-failed"], 3, false],
])("the status %s with %j and %i servers is ready: %s", (Status, codes, servers, expected) => {
	const Counts = Object.fromEntries(codes.map((code) => [code, 1]));
	const status = { Status, Counts, Overview: { Servers: Array.from({ length: servers }) } };
	expect(isReady(status as unknown as ClusterStatus)).toBe(expected);
});
