import { expect, it } from "vitest";
import { summarizeChecks } from "./instance.ts";

const check = (Name: string, Status: string, fields = {}) => ({ CheckID: Name, Name, Status, Output: "", ...fields });
const starting = check("new", "critical", { Starting: true });

it.each([
	["a check without a result", [starting], ""],
	["a check without a result, and a warning", [check("disk", "warning"), starting], ""],
	["Docker's start period", [check("docker:web", "critical", { Output: "starting" })], ""],
	["a paused container", [check("docker:web", "critical", { Output: "paused" })], "State of the container"],
	["a failure without output", [starting, check("http", "critical")], "http"],
])("names the failed check of an instance with %s", (_, checks, Failing) => {
	expect(summarizeChecks(checks)).toEqual({ Status: "critical", Failing });
});
