import { expect, it } from "vitest";
import { stateOfInstance } from "./instance-state.ts";

const check = (Status: string, more = {}) => ({ CheckID: "web", ServiceID: "web", Status, Output: "", ...more });
const fresh = check("critical", { Starting: true });
const alive = check("passing", { CheckID: "serfHealth", ServiceID: "" });

it.each([
	["a check without a result", [alive, fresh], {}, "starting"],
	["a failure without output", [check("critical")], {}, "critical"],
	["Docker's word starting", [check("critical", { CheckID: "docker:web", Output: "starting" })], {}, "starting"],
	["a container's discarded failure", [check("critical", { CheckID: "docker:web" })], {}, "critical"],
	["a start next to a warning", [fresh, check("warning")], {}, "starting"],
	["a start next to a failure", [fresh, check("critical")], {}, "critical"],
	["a start in maintenance", [fresh, check("critical", { CheckID: "_node_maintenance" })], {}, "maintenance"],
	["only the node's checks", [alive], {}, "none"],
	["an ejection", [alive, check("passing")], { isEjected: true }, "ejected"],
	["an ejection without checks", [alive], { isEjected: true }, "ejected"],
	["an ejection and a failure", [check("critical")], { isEjected: true }, "critical"],
	["old data", [check("passing")], { isStale: true }, "unknown"],
])("gives the state of an instance with %s", (_, checks, circumstances, expected) => {
	expect(stateOfInstance(checks, circumstances)).toBe(expected);
});
