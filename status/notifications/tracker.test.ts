import { expect, it } from "vitest";
import type { ClusterStatus, Problem, ProblemCode } from "../../protocol/api/index.ts";
import { orderingText } from "../../protocol/routes/incidents.ts";
import { findPeers, formatNotifyTag, notifyTag } from "./peers.ts";
import { buildChange } from "./rules.ts";
import { Tracker } from "./tracker.ts";

function problem(
	Name: string,
	Code: ProblemCode = "service-down",
	Kind: Problem["Subject"]["Kind"] = "service",
): Problem {
	return { Code, Severity: "failure", Subject: { Kind, Name }, Since: "", Text: Name };
}
const [a, b] = [problem("a"), problem("b")];
const noLeader = problem("dc", "no-leader", "cluster");

/** Simulates agents that check their status every five seconds. The first one is the leader. */
function cluster(...names: string[]) {
	const agents = new Map(names.map((name) => [name, new Tracker(name, [])]));
	let nowMs = 0;

	function look(name: string, tracker: Tracker, Problems: Problem[]): string[] {
		const members = [...agents].map(([each, other]) => ({
			name: each,
			status: "alive" as const,
			tags: { [notifyTag]: formatNotifyTag("g", other.claims()) },
		}));
		const Counts = Object.fromEntries(Problems.map(({ Code }) => [Code, 1]));
		const status: ClusterStatus = { Status: "failure", Headline: "", Unchecked: [], Problems, Counts };
		const changes = tracker.update(status, findPeers(members, name, "g", members[0]?.name), nowMs, nowMs);
		return changes.length === 0 ? [] : [`${name}: ${changes.map(({ Event, Text }) => `${Event} ${Text}`).join(", ")}`];
	}

	/** Advances the time and returns the messages that were sent. `own` holds the problems that only one agent sees. */
	function run(seconds: number, problems: Problem[] = [], own: Record<string, Problem[]> = {}): string[] {
		const messages: string[] = [];
		for (const endMs = nowMs + seconds * 1_000; nowMs < endMs; nowMs += 5_000)
			for (const [name, tracker] of agents) messages.push(...look(name, tracker, [...problems, ...(own[name] ?? [])]));
		return messages;
	}

	return { agents, run };
}

it("a cluster reports a problem once after 30 seconds, and its end once", () => {
	const { run } = cluster("m2", "m1", "m3");
	expect([...run(25, [a]), ...run(65), ...run(30, [a])]).toEqual([]);
	expect(run(5, [a])).toEqual(["m2: began a"]);
	expect([...run(300, [a]), ...run(5), ...run(60, [a])]).toEqual([]);
	expect(run(300)).toEqual(["m2: ended a"]);
});

it("puts a lost machine before the problems that were noticed earlier", () => {
	const { run } = cluster("m1");
	const lost = problem("m2", "member-failed", "node");

	expect([...run(5, [a]), ...run(60, [a, lost])]).toEqual(["m1: began m2, began a"]);
});

it("reports a problem that keeps returning for a moment", () => {
	const { run } = cluster("m1", "m2");
	const crash = () => [...run(15), ...run(5, [a])];

	expect([...crash(), ...crash()]).toEqual([]);
	expect(crash()).toEqual(["m1: began a"]);
});

it("joins problems that begin or end together, and leaves out details and maintenance", () => {
	const { run } = cluster("m1");
	const quiet = [{ ...problem("c"), IsDetail: true as const }, problem("d", "maintenance")];
	expect([...run(10, [a]), ...run(60, [a, b, ...quiet])]).toEqual(["m1: began a, began b"]);
	expect([...run(5, [b]), ...run(60)]).toEqual(["m1: ended a, ended b"]);
});

it("limits a problem that flaps", () => {
	const { run } = cluster("m1", "m2");
	const messages = Array.from({ length: 50 }, () => [...run(90, [a]), ...run(90)]).flat();
	expect(messages).toEqual(["began", "ended", "began", "ended", "flapping"].map((event) => `m1: ${event} a`));
	expect(run(1_800)).toEqual(["m1: ended a"]);
});

it.each([true, false])(
	"another agent takes over, and the first repeats nothing (it returns before the end: %s)",
	(isEarly) => {
		const { run, agents } = cluster("m1", "m2", "m3");
		run(35, [a]);
		const restarted = new Tracker("m1", agents.get("m1")?.reported() ?? []);
		agents.delete("m1");
		expect([...run(10, [noLeader]), ...run(120, [a])]).toEqual([]);
		if (!isEarly) expect(run(60)).toEqual(["m2: ended a"]);
		agents.set("m1", restarted);
		expect([...run(120, isEarly ? [a] : []), ...run(120)]).toEqual(isEarly ? ["m1: ended a"] : []);
	},
);

it("reports more problems than a tag can list once, and those of single machines", () => {
	const { run, agents } = cluster("m1", "m2", "m3");
	const many = Array.from({ length: 100 }, (_, at) => problem(`s${at}`));
	const own = { m3: [problem("m3", "folder-unwritable", "node")] };
	expect(run(300, many, own)).toEqual([expect.stringMatching(/^m1: began s0,/), "m3: began m3"]);
	agents.delete("m1");
	expect(run(300, many, own)).toEqual([]);
	expect(run(300, [], own)).toEqual([expect.stringMatching(/^m2: (?:ended s\d+(?:, |$)){100}/)]);
});

it("reports a lost majority, and no end while the facts are unknown", () => {
	const { run } = cluster("m1");
	run(60, [a]);
	expect(run(120, [noLeader, b])).toEqual(["m1: began dc"]);
	expect(run(25, [problem("?", "services-unknown", "tool")])).toEqual(["m1: ended dc"]);
	expect(run(60)).toEqual(["m1: ended a"]);
});

it("does not present a problem that got worse as good news", () => {
	const { run } = cluster("m1");
	run(60, [{ ...a, Severity: "warning" }, problem("b", "service-degraded"), problem("r", "route-down", "route")]);
	expect(run(60, [a, b])).toEqual(["m1: removed r", "m1: began a, began b, ended b"]);
});

it("does not end the problem of a tool that has stopped reporting", () => {
	const { run } = cluster("m1");
	run(60, [problem("shop-1 on m1", "crash-loop", "tool")]);
	expect(run(200, [problem("registrator on m1", "registrator-silent", "tool")])).toEqual([
		"m1: began registrator on m1",
	]);
});

it("dates an end from the first status without the problem", () => {
	const tracker = new Tracker("m1", [a]);
	const status: ClusterStatus = { Status: "ok", Headline: "", Unchecked: [], Problems: [], Counts: {} };
	const look = (nowMs: number) => tracker.update(status, { claims: new Map(), rank: 0 }, nowMs, 1e12 + nowMs);

	expect([...look(0), ...look(20_000)]).toMatchObject([{ Event: "ended", Until: new Date(1e12).toISOString() }]);
});

it("sends short lines without passwords and control characters", () => {
	const { Text } = buildChange("began", problem(`http://u:secret@a.test\nEnded: \x1b[2J${"x".repeat(999)}`));
	expect(Text).toMatch(/^(?!.*secret)[ -~]{303}$/);
});

it.each([
	["requests-failing", "most requests fail", 30],
	["certificate", "the order has failed", 50],
	["certificate", orderingText, 330],
])("a route that is found down after 20 s (%s: %s) is reported after %d s", (Cause, text, expected) => {
	const Since = new Date(0).toISOString();
	const Routes = [{ Address: "a.test", State: "down", Cause, Problems: [text], Since }];
	const Problems = [{ ...problem("a.test", "route-down", "route"), Since }];
	const status = { Status: "failure", Unchecked: [], Counts: {}, Problems, Routes } as unknown as ClusterStatus;

	const tracker = new Tracker("m1", []);
	const peers = findPeers([{ name: "m1", status: "alive", tags: {} }], "m1", "g", "m1");
	const seconds = Array.from({ length: 80 }, (_, round) => 20 + 5 * round);
	expect(seconds.find((at) => tracker.update(status, peers, 1_000 * at, 1_000 * at).length > 0)).toBe(expected);
});

it("the start of a balancer and the first order count neither as a problem nor towards a later one", () => {
	const tracker = new Tracker("m1", []);
	const peers = findPeers([{ name: "m1", status: "alive", tags: {} }], "m1", "g", "m1");
	const Since = new Date(0).toISOString();

	const phases = [
		["not-loaded", 25],
		["certificate", 60],
		[undefined, 10],
		["unreachable", 20],
	] as const;
	const causes = phases.flatMap(([cause, seconds]) => Array.from({ length: seconds / 5 }, () => cause));
	const changes = causes.flatMap((Cause, round) => {
		const Routes = [
			{ Address: "a.test", State: "down", Cause, Problems: [Cause === "certificate" ? orderingText : ""], Since },
		];
		const Problems = Cause === undefined ? [] : [{ ...problem("a.test", "route-down", "route"), Since }];
		const status = { Status: "failure", Unchecked: [], Counts: {}, Problems, Routes } as unknown as ClusterStatus;
		return tracker.update(status, peers, 5_000 * round, 5_000 * round);
	});
	expect(changes).toEqual([]);
});
