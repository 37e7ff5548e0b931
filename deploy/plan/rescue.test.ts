import { expect, it } from "vitest";
import type { Container } from "./container.ts";
import { planRescue } from "./rescue.ts";

it.each<[string, Record<string, string>, object, string[]]>([
	["prefers the previous version", { old1: "exited", new1: "created" }, {}, ["old1"]],
	["starts only stopped containers", { old1: "running", old2: "exited", new1: "created" }, {}, ["old2"]],
	["leaves a running previous version alone", { old1: "running", new1: "created" }, {}, []],
	["does not start the previous version after the new one has run", { old1: "exited", new1: "exited" }, {}, []],
	["goes on once one new container has run", { old1: "exited", new1: "running", new2: "created" }, {}, ["new2"]],
	["starts the new version if the previous one is gone", { new1: "created" }, {}, ["new1"]],
	["does not start a new version that needs hooks", { new1: "created" }, { mayStartSuccessors: false }, []],
	["obeys a ban on the previous version", { old1: "exited", new1: "created" }, { mayStartReplaced: false }, ["new1"]],
	...["running", "restarting"].map((old2): [string, Record<string, string>, object, string[]] => [
		`does not start the new version while a previous container is ${old2}`,
		{ old1: "exited", old2, new1: "created" },
		{ mayStartReplaced: false },
		[],
	]),
])("a rescue %s", (_, states, change, expected) => {
	const permissions = { mayStartReplaced: true, mayStartSuccessors: true, ...change };
	const recreation = { labels: [], replaced: ["old1", "old2"], graceMs: 0, ...permissions };
	const containers = Object.entries(states).map(([Id, Status]) => ({ Id, State: { Status } }) as Container);

	expect(planRescue(recreation, containers).map(({ Id }) => Id)).toEqual(expected);
});
