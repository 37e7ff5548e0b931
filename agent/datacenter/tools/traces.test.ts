import { expect, it } from "vitest";
import type { ToolChange } from "../../../protocol/api/index.ts";
import type { ChangeRecord } from "../../state/index.ts";
import { CommitTimes } from "./commit-times.ts";
import { buildTrace, type ReportedChange } from "./traces.ts";

const startMs = 1_800_000_000_000;
const commits = new CommitTimes();
commits.add(42, startMs + 20, startMs + 25);
const parts = { commits, leader: "s1", datacenter: "dc1" };
const record: ChangeRecord = {
	index: 42,
	order: 0,
	timeMs: startMs + 20,
	kind: "service",
	node: "n1",
	serviceName: "web",
	serviceId: "host:web:80",
	after: "10.0.0.1:80",
};

function reported(name: string, change: Partial<ToolChange>, timesMs: readonly number[]): ReportedChange {
	const names = name === "disco-registrator" ? (["event", "register"] as const) : (["render", "command"] as const);
	const steps = names.map((Name, at) => ({
		Name,
		StartUs: (startMs + (timesMs[at] ?? 0)) * 1000,
		EndUs: (startMs + (timesMs[at + 1] ?? 0)) * 1000,
	}));
	return {
		tool: { Name: name, Host: "h", Node: "n1" },
		change: { Service: "web", Instance: "", Target: "", Since: 0, Index: 0, ...change, Steps: steps },
	};
}

const instance = { Instance: "host:web:80" };
const registration = reported("disco-registrator", instance, [0, 18, 30]);

it("joins the steps of all programs", () => {
	const rendering = reported("disco-template", { Since: 41, Index: 43, Target: "/etc/a" }, [27, 40, 90]);
	const { Steps, ...trace } = buildTrace(record, [rendering, registration], parts);
	expect(trace).toMatchObject({ Index: 42, Service: "web", Instance: "host:web:80", TotalMs: 90 });
	expect(trace.Time).toBe(new Date(startMs).toISOString());
	expect(Steps.map(({ Name, StartMs, DurationMs }) => [Name, StartMs, DurationMs])).toEqual([
		["event", 0, 18],
		["register", 18, 12],
		["raft", 20, 5],
		["watch", 25, 2],
		["render", 27, 13],
		["command", 40, 50],
	]);
});

it("leaves out what belongs to other changes", () => {
	const others = [
		reported("disco-template", { Since: 42, Index: 43 }, [27, 40, 90]),
		reported("disco-template", { Since: 40, Index: 41 }, [27, 40, 90]),
		reported("disco-template", { Since: 41, Index: 42, Service: "db" }, [27, 40, 90]),
		reported("disco-registrator", { Instance: "host:web:81" }, [0, 18, 30]),
		reported("disco-registrator", instance, [-9_000, -8_000, -7_000]),
	];
	expect(buildTrace(record, others, parts).Steps.map(({ Name }) => Name)).toEqual(["raft"]);
	expect(buildTrace({ ...record, index: 7 }, [], parts)).toMatchObject({ TotalMs: 0, Steps: [] });
});

it("chooses the nearest registration, and never returns negative times", () => {
	const earlier = reported("disco-registrator", instance, [-200, -190, -180]);
	// This machine's clock is behind, so it appears to have received the change before it was written.
	const slow = reported("disco-template", { Since: 41, Index: 42 }, [10, 12, 14]);
	const { Steps } = buildTrace(record, [earlier, registration, slow], parts);
	expect(Steps[0]).toMatchObject({ Name: "event", DurationMs: 18 });
	expect(Steps.find(({ Name }) => Name === "watch")?.DurationMs).toBe(0);
});
