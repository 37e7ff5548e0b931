import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import type { ReceivedAnnouncement } from "../../../protocol/api/index.ts";
import { ToolList } from "./tool-list.ts";

const base = {
	Name: "disco-template",
	ID: "7",
	Host: "a",
	Version: "",
	StartedAt: "",
	Ready: true,
	Summary: "",
	Files: [],
};

/** Simulates a tool that reports for the given number of seconds. */
function reported(change: Partial<ReceivedAnnouncement>, seconds = 10) {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1", base.Host);
	const announce = (more = {}) => list.recordAnnouncement({ ...base, ...change, ...more }, "127.0.0.1", "");
	announce();
	for (let second = 0; second < seconds; second++) {
		clock.advance(1_000);
		announce();
	}
	const after = (ms: number) => {
		clock.advance(ms);
		return list.current().map(({ Problems, Routes }) => Problems?.[0]?.Code ?? (Routes ? "balancer" : "tool"));
	};
	return { announce, after };
}

it.each([
	[5_000, 5_000],
	[undefined, 30_000],
	[1e12, 30_000],
	[-1, 1_000],
])("keeps an announcement with ValidMs %s for %i ms", (ValidMs, keptMs) => {
	const { after } = reported(ValidMs === undefined ? {} : { ValidMs });
	expect([after(keptMs), after(1)]).toEqual([["tool"], []]);
});

it.each([
	[{ Routes: [] }, "balancer-silent"],
	[{ Name: "disco-registrator" }, "registrator-silent"],
])("misses %o for five minutes", (change, code) => {
	const { after } = reported({ ...change, ValidMs: 5_000 });
	expect([after(6_000), after(290_000), after(5_000)]).toEqual([[code], [code], []]);
});

it.each([{}, { ID: "8", Host: "new-container" }])("stops missing a balancer when %o reports", (successor) => {
	const { announce, after } = reported({ Routes: [], ValidMs: 5_000 });
	after(6_000);
	announce(successor);
	expect(after(0)).toEqual(["balancer"]);
});

const Files = [{ Destination: "haproxy.cfg", State: "rendered" }] as unknown as ReceivedAnnouncement["Files"];
const template = { Name: "disco-template", SaysGoodbye: true, ValidMs: 5_000, Files };
const dayMs = 24 * 3_600_000;

it("misses a vanished disco-template for a day", () => {
	const { after } = reported(template);
	expect([after(6_000), after(dayMs - 7_000), after(2_000)]).toEqual([["tool"], ["tool"], []]);
});

it.each<[string, Partial<ReceivedAnnouncement>, number?]>([
	["has promised nothing, like disco-env", { SaysGoodbye: false }],
	["runs on a laptop or in a container", { Host: "other" }],
	["writes no file", { Files: [] }],
	["has run only briefly", {}, 1],
])("does not miss a disco-template that %s", (_, change, seconds) => {
	expect(reported({ ...template, ...change }, seconds).after(6_000)).toEqual([]);
});

it("does not miss a disco-template after its goodbye", () => {
	const { announce, after } = reported(template);
	announce({ SaysGoodbye: false });
	expect(after(6_000)).toEqual([]);
});

it.each([
	["haproxy.cfg", 1],
	["nginx.conf", 2],
])("with a vanished disco-template and a new one that writes %s, lists %i tools", (Destination, count) => {
	const { announce, after } = reported(template);
	after(6_000);
	announce({ ID: "new", Files: [{ ...Files[0], Destination }] });
	expect(after(0)).toHaveLength(count);
});

it("drops a vanished disco-template to make room for a tool that runs", () => {
	const { announce, after } = reported(template);
	after(6_000);
	const outcomes = Array.from({ length: 64 }, (_, at) => announce({ ID: `new${at}`, Files: [] }));
	expect(new Set(outcomes)).toEqual(new Set(["stored"]));
});

it("does not miss a registrator that ran once", () => {
	expect(reported({ Name: "disco-registrator", ValidMs: 5_000 }, 1).after(6_000)).toEqual([]);
});

it("renews only a valid announcement of the same process and token", () => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1");
	list.recordAnnouncement({ ...base, StartedAt: new Date(9).toISOString(), ValidMs: 5_000 }, "127.0.0.1", "own");

	clock.advance(4_000);
	expect([list.renew("7-9", "other"), list.renew("7-8", "own"), list.renew("7-9", "own")]).toEqual([
		false,
		false,
		true,
	]);

	clock.advance(5_000);
	expect([list.current().length, list.version]).toEqual([1, 1]);

	clock.advance(1);
	expect(list.renew("7-9", "own")).toBe(false);
});

it("completes an update only from the announcement that it names, and within the limits", () => {
	const list = new ToolList(new FakeClock(), "n1");
	const change = (Index: number) => ({ Service: "web", Instance: "", Target: "", Since: 0, Index, Steps: [] });
	const announce = (more: object) => list.recordAnnouncement({ ...base, ...more }, "127.0.0.1", "");
	const keeping = (ChangesCount: number, Uses: number[] = []) => ({ Kept: { ChangesStart: 0, ChangesCount, Uses } });

	const update = { Clock: 2, Updates: 1, Changes: [change(2)], ...keeping(1) };
	expect(announce(update)).toBe("incomplete");
	announce({ Clock: 1, Changes: [change(1)] });
	expect([announce(update), announce(update)]).toEqual(["stored", "incomplete"]);
	expect(list.current()[0]?.Changes).toEqual([change(1), change(2)]);

	expect(announce({ Updates: 2, Changes: Array(99).fill(change(3)), ...keeping(2) })).toBe("incomplete");

	announce({ Clock: 3, Files: [{ Uses: Array(300).fill({ Kind: "key", Name: "k".repeat(1_000) }) }] });
	expect(announce({ Updates: 3, Files: [{ Uses: [] }], ...keeping(0, [0]) })).toBe("incomplete");
});

it("warns about a rejected token while its tool keeps trying, unless a successor runs", () => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1");
	const announce = (ID: string) => list.recordAnnouncement({ ...base, ID }, "127.0.0.1", `owner ${ID}`, `secret ${ID}`);
	const after = (ms: number) => {
		clock.advance(ms);
		return list.current().map(({ ID, Ready }) => `${ID} ${Ready}`);
	};

	announce("7");
	list.rejectToken("secret 7", "7");
	expect(after(60_000)).toEqual(["7 false"]);
	announce("8");
	expect(after(1)).toEqual(["8 true"]);
	list.rejectToken("secret 7", "7");
	expect([after(1), after(70_000)]).toEqual([["7 false", "8 true"], []]);
});

it("goes on warning if a tool restarts with its rejected token", () => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1");
	list.recordAnnouncement(base, "127.0.0.1", "owner", "secret");
	list.rejectToken("secret", base.ID);

	for (let round = 0; round < 5; round++) {
		clock.advance(40_000);
		list.rejectToken("secret", "restarted");
	}
	expect(list.current()).toMatchObject([{ Ready: false }]);
});

it.each([
	["has run beside it", 0, 2],
	["starts later", 40_000, 1],
])("a dead tool is replaced by one with its configuration only if that starts later: it %s", (_, pauseMs, count) => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1", base.Host);
	const announce = (ID: string) => {
		const Files = [{ Name: ID, Destination: `/etc/${ID}`, State: "rendered", WaitsFor: [], Uses: [] }];
		const announcement = { ...base, ID, Files, SaysGoodbye: true, Configuration: "/etc/common.hcl" };
		list.recordAnnouncement(announcement as unknown as ReceivedAnnouncement, "127.0.0.1", "");
	};

	for (let second = 0; second < 10; second++, clock.advance(1_000)) {
		announce("dead");
		if (pauseMs === 0) announce("other");
	}
	clock.advance(pauseMs);
	for (let second = 0; second < 60; second++, clock.advance(1_000)) announce("other");
	expect(list.current()).toHaveLength(count);
});

it("misses a disco-env without a file until one starts for its program, which a running replica does not", () => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1", base.Host);
	function run(seconds: number, ...tools: readonly (readonly [id: string, program: string])[]) {
		for (let second = 0; second < seconds; second++, clock.advance(1_000))
			for (const [ID, program] of tools) {
				const Files = [
					{ Name: `environment of ${program}`, Destination: "", State: "rendered", WaitsFor: [], Uses: [] },
				];
				const announcement = { ...base, Name: "disco-env", ID, Files, SaysGoodbye: true };
				list.recordAnnouncement(announcement as unknown as ReceivedAnnouncement, "127.0.0.1", "");
			}
		return list.current().flatMap(({ Ready, Summary }) => (Ready ? [] : Summary));
	}

	run(10, ["1", "flask"], ["2", "flask"]);
	expect(run(60, ["2", "flask"], ["3", "other"])).toEqual([expect.stringContaining("the environment of flask")]);
	expect(run(1, ["2", "flask"], ["3", "other"], ["4", "flask"])).toEqual([]);
});

it("warns about a tool on this machine that starts with an unknown token, until it is accepted", () => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1", base.Host);
	const states = () => list.current().map(({ Name, Ready }) => `${Name} ${Ready}`);

	list.rejectToken("dead", "7");
	list.rejectToken("dead", "7", "curl");
	expect(states()).toEqual([]);

	for (const token of ["one", "two", "three"]) list.rejectToken(token, "7", base.Name);
	expect(states()).toEqual(["disco-template false"]);

	clock.advance(1);
	list.recordAnnouncement(base, "127.0.0.1", "owner", "secret");
	expect(states()).toEqual(["disco-template true"]);
});

it("lists a tool that exits without a token once, without its text, and only while it keeps failing", () => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1", base.Host);
	const exit = (more: object) => list.recordTokenless({ ...base, Summary: "anything", HasExited: true, ...more });

	expect([exit({ Host: "elsewhere" }), exit({ Name: "curl" })]).toEqual([false, false]);
	for (const ID of ["1", "2", "3"]) {
		exit({ ID });
		clock.advance(100_000);
	}
	expect(list.current()).toMatchObject([{ Ready: false, Summary: expect.stringContaining("had no token") }]);
	clock.advance(30_000);
	expect(list.current()).toEqual([]);
});

it("a replica with the same process ID in another container does not hide a rejected token", () => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1");
	const announce = (Host: string) => list.recordAnnouncement({ ...base, Host }, "10.0.0.2", Host, `secret ${Host}`);

	announce("a");
	announce("b");
	list.rejectToken("secret a", base.ID);
	clock.advance(1_000);
	announce("b");
	expect(list.current().map(({ Ready }) => Ready)).toEqual([false, true]);
});

it("a disco-env that gives other keys to a program of the same name does not replace a failed one", () => {
	const list = new ToolList(new FakeClock(), "n1", base.Host);
	for (const [ID, HasExited] of [["api", true] as const, ["web", false] as const]) {
		const Uses = [{ Kind: "prefix", Name: ID }];
		const Files = [{ Name: "environment of node", Destination: "", State: "rendered", WaitsFor: [], Uses }];
		const announcement = { ...base, Name: "disco-env", ID, Files, HasExited };
		list.recordAnnouncement(announcement as unknown as ReceivedAnnouncement, "127.0.0.1", "");
	}
	expect(list.current()).toHaveLength(2);
});

it("warns about a tool without a token only while it fails to get ready", () => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1", base.Host);
	const tool = { ...base, StartedAt: new Date(clock.nowMs()).toISOString(), Ready: false, Summary: "its own text" };
	const after = (ms: number, change = {}) => {
		clock.advance(ms);
		list.recordTokenless({ ...tool, ...change });
		return list.current().map(({ Summary }) => Summary);
	};
	const warning = [expect.stringContaining("it has no token")];

	expect([after(1_000), after(6_000), after(60_000, { ID: "8", Ready: true })]).toEqual([[], warning, warning]);
	expect(after(1_000, { Ready: true })).toEqual([]);

	after(1_000);
	clock.advance(1_000);
	list.recordAnnouncement({ ...base, ID: "9", Summary: "restarted" }, "127.0.0.1", "owner");
	expect(list.current().map(({ Summary }) => Summary)).toEqual(["restarted"]);
});

it("warns throughout a slow crash loop, until a run has lasted twice as long", () => {
	const clock = new FakeClock();
	const list = new ToolList(clock, "n1", base.Host);
	/** Returns the number of warnings in each second of a run. */
	function run(ID: string, seconds: number, fails: boolean) {
		const announce = (more = {}) => list.recordAnnouncement({ ...base, ...template, ID, ...more }, "127.0.0.1", "");
		const warnings = Array.from({ length: seconds }, () => {
			announce();
			clock.advance(1_000);
			return list.current().filter(({ Ready }) => !Ready).length;
		});
		if (fails) announce({ HasExited: true, Ready: false });
		return warnings.join("");
	}

	const loop = [run("1", 4, true), run("2", 4, true), run("3", 4, true), run("4", 10, false)];
	expect(loop).toEqual(["0000", "1111", "1111", "1111111000"]);

	run("4", 300, true);
	expect(run("5", 2, false)).toBe("00");
});

it("misses a tool that stops for a restart only if its unit does not come back", () => {
	const unit = { ...template, Name: "disco-env", Files: [], Configuration: "api.service" };
	const [failed, restarted] = [reported(unit), reported(unit)];
	for (const { announce, after } of [failed, restarted]) {
		announce({ SaysGoodbye: false, IsRestarting: true });
		expect([after(6_000), after(40_000)]).toEqual([[], []]);
	}
	expect(failed.after(6_000)).toEqual(["tool"]);

	restarted.announce({
		ID: "8",
		Configuration: "api.service\n/etc/api.hcl",
		Files: [{ Name: "environment of another program" }],
		SaysGoodbye: false,
	});
	expect([restarted.after(0), restarted.after(6_000)]).toEqual([["tool"], []]);
});
