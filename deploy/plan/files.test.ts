import { expect, it } from "vitest";
import type { ServiceEntry, Tool } from "../../protocol/api/index.ts";
import { type FileReading, findProgress, readFiles } from "./files.ts";

const entry = { Node: { Node: "m1" }, Service: { ID: "a", Service: "api" }, Checks: [] } as unknown as ServiceEntry;
const file = (Destination: string, more = {}) => ({
	...{ Destination, State: "rendered", ChangedAt: "then", LeftOut: [] },
	...{ Uses: [{ Kind: "service", Name: "api" }], ...more },
});
const change = (Target: string, Since: number, Index: number, ...steps: readonly string[]) => ({
	...{ Service: "api", Target, Since, Index },
	Steps: steps.map((Name) => ({ Name })),
});

function read(Files: readonly object[], Changes: readonly object[] = [], more = {}): readonly FileReading[] {
	return readFiles([{ Node: "m1", Host: "m1", Ready: true, Files, Changes, ...more } as unknown as Tool], entry);
}

it.each([
	["an earlier change", [change("/a", 1, 4, "render", "command")], "behind"],
	["a write without its command", [change("/a", 1, 5, "render")], "written"],
	["a finished command", [change("/a", 1, 5, "render", "command")], "loaded"],
	["a file that has stayed the same", [change("/a", 5, 5, "render")], "loaded"],
	[
		"the same file while a write is being loaded",
		[change("/a", 1, 4, "render"), change("/a", 5, 5, "render")],
		"written",
	],
	["a change through HAProxy's socket", [change("api", 1, 5, "runtime")], "loaded"],
	["only the file of an HAProxy", [change("api", 1, 4, "runtime"), change("/a", 1, 5, "render")], "behind"],
	["another file's command", [change("/b", 1, 5, "render", "command")], "behind"],
	["nothing", [], "behind"],
])("a tool that reports %s", (_, changes, progress) => {
	expect(read([file("/a")], changes).map((each) => findProgress(each, 5, "then"))).toEqual([progress]);
});

it("HAProxy's socket does not confirm another file of the same tool", () => {
	const changes = [change("/nginx", 1, 4, "render", "command"), change("api", 1, 5, "runtime")];
	const readings = read([file("/nginx"), file("/haproxy")], changes);
	expect(readings.map((each) => findProgress(each, 5, "then"))).toEqual(["behind", "loaded"]);
});

it("a file that has failed, or whose tool is gone, still counts, and confirms nothing", () => {
	for (const State of ["failed", "stale", "waiting"]) {
		const readings = read([file("/a", { State })], [change("/a", 1, 5, "render", "command")]);
		expect(readings.map((each) => [each.isUser, findProgress(each, 5, "then")])).toEqual([[true, "behind"]]);
	}
});

it("a written file is behind while another file holds the reload back, but not for a warning of its tool", () => {
	const changes = [change("/a", 1, 5, "render")];
	const judge = (State: string) => read([file("/a"), file("/b", { Uses: [], State })], changes, { Ready: false });
	expect([...judge("waiting"), ...judge("rendered")].map((each) => findProgress(each, 5, "then"))).toEqual([
		"behind",
		"written",
	]);
});

it("a file is no user if all of its queries list instances in maintenance too", () => {
	const targets = file("/a", { Uses: [{ Kind: "service", Name: "api", Statuses: "any" }] });
	const both = file("/b", { Uses: [...targets.Uses, ...file("").Uses] });
	expect(read([targets, both])).toMatchObject([{ isUser: false }, { isUser: true }]);
});

it("a command confirms nothing while the proxy is seen to serve something else", () => {
	const readings = read([file("/a", { HasProxyProblem: true })], [change("/a", 1, 5, "render", "command")]);
	expect(readings.map((each) => findProgress(each, 5, "then"))).toEqual(["behind"]);
});

it("neither a balancer nor a file that selects another tag is a user", () => {
	const tagged = file("/a", { Uses: [{ Kind: "service", Name: "api", Tag: "blue" }] });
	expect(read([tagged])).toMatchObject([{ isUser: false, leftOut: "it lacks the tag blue" }]);
	expect(read([file("/a")], [], { Routes: [] })).toEqual([]);
});
