import { expect, it } from "vitest";
import { awaitsFirstResult } from "./first-result.ts";

const fresh = { CheckID: "web", Status: "critical", Output: "", Type: "http", CreateIndex: 5, ModifyIndex: 5 };

it.each([
	["a new check", {}, true],
	["a container that Docker reports as starting", { CheckID: "docker:web", Output: "starting", ModifyIndex: 6 }, true],
	["a first result that failed", { Output: "connection refused", ModifyIndex: 6 }, false],
	["a later failure without output", { ModifyIndex: 9 }, false],
	["a TTL check, which may have reported a failure without a note", { Type: "ttl" }, false],
	["a container that has just been registered", { CheckID: "docker:web", Type: "ttl" }, true],
	["a container's failure whose output is discarded", { CheckID: "docker:web", Type: "ttl", ModifyIndex: 9 }, false],
	["a script, which can fail silently", { Type: "script" }, false],
	["maintenance", { CheckID: "_node_maintenance", Type: "maintenance" }, false],
	["a status that was written into the catalog", { Type: "" }, false],
	["a check that begins as passing", { Status: "passing" }, false],
])("decides whether %s awaits its first result", (_, fields, expected) => {
	expect(awaitsFirstResult({ ...fresh, ...fields })).toBe(expected);
});
