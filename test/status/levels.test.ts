import { expect, test } from "vitest";
import type { BriefServiceSummary, ClusterStatus, RouteReport, Tool } from "../../protocol/api/index.ts";
import type { Facts } from "../../status/facts.ts";
import { healthy, member, server, serverMember } from "../../status/testing/facts.ts";
import { describeStatus, judge } from "./status.ts";

/** Returns the facts of a service whose first `deadCount` instances fail their checks. */
function withDead(name: string, deadCount: number, InstanceCount: number): Partial<Facts> {
	const unhealthy = Array.from({ length: deadCount }, (_, at) => ({
		...{ Node: "n1", CheckID: `http-${at + 1}`, Name: "http", Status: "critical" as const, Notes: "" },
		...{ ServiceID: `${name}-${at + 1}`, ServiceName: name, Output: "connection refused" },
	}));

	const counts = { InstanceCount, InstancesCritical: deadCount, InstancesWarning: 0, InstancesMaintenance: 0 };
	const summary = { Name: name, Status: "critical", Reason: "connection refused", ...counts };
	return { unhealthy, summaries: [summary as BriefServiceSummary] };
}

/** Returns the facts of a service of which `startingCount` instances await a first result, and `deadCount` fail. */
function withStarting(startingCount: number, deadCount: number, total: number): Partial<Facts> {
	const { unhealthy = [], summaries = [] } = withDead("shop", startingCount + deadCount, total);
	return {
		unhealthy: unhealthy.map((check, at) => (at < startingCount ? { ...check, Output: "" } : check)),
		summaries: summaries.map((each) => ({
			...each,
			InstancesStarting: startingCount,
			Reason: deadCount > 0 ? each.Reason : "http",
		})),
	};
}

const crashLoop = { Code: "crash-loop", Text: "shop-1 keeps crashing", Instances: [{ Service: "shop", ID: "shop-1" }] };
const registrator = {
	Name: "disco-registrator",
	Host: "n1",
	Node: "n1",
	Ready: true,
	Files: [],
	Problems: [crashLoop],
};

const Traffic = { Requests: 0, Errors: 0, RequestsPerSecond: 0, ErrorsPerSecond: 0 };
const Problem = "connection refused";
const notListening: RouteReport = {
	...{ Address: "shop.test", Service: "shop-web", State: "down", Cause: "unreachable", Ready: 0, Total: 1 },
	...{ Problems: [Problem], Options: [], Traffic },
	Instances: [{ ID: "n1:shop-web-1:80", Node: "n1", Address: "", State: "ready", Reachable: false, Problem, Traffic }],
};

/** Returns the record of a deployment that replaces these containers. Without any, the service is new. */
function replacing(...ids: string[]) {
	const Starting = ids.length === 0 ? ["shop-web"] : [];
	return new Map([["shop", { Author: "ci", Since: "2026-01-01T00:00:00Z", Pending: { "web@n1": ids }, Starting }]]);
}

/** Returns the facts of a cluster whose client `m2` announces these tokens as rejected. */
function withRejected(names: string, status = 1): Partial<Facts> {
	return { members: [...healthy.members, member("m2", { status, tags: { disco_rejected: names } })] };
}

const scenarios: Readonly<Record<string, () => ClusterStatus>> = {
	"one replica of three is dead": () => judge(withDead("shop", 1, 3)),
	"all three replicas are dead": () => judge(withDead("shop", 3, 3)),
	"a primary is dead, and its replica in the same service lives": () => judge(withDead("db", 1, 2)),
	"a new service awaits its first result": () => judge(withStarting(2, 0, 2)),
	"a new replica awaits its first result next to a healthy one": () => judge(withStarting(1, 0, 2)),
	"a new replica awaits its first result next to a dead one": () => judge(withStarting(1, 1, 2)),
	"a broken program never reports, and its TTL of an hour has not expired": () => judge(withStarting(1, 0, 1)),
	"a container crashes before each first result": () =>
		judge({ ...withStarting(1, 0, 1), tools: [registrator as unknown as Tool] }),
	"a route does not listen yet in its first deployment": () =>
		judge({ runningDeployments: replacing() }, [notListening]),
	"a route does not listen after its first deployment was killed": () =>
		judge({ deployments: replacing() }, [notListening]),
	"a route does not listen in a later deployment": () =>
		judge({ runningDeployments: replacing("3f9a1c2b4d5e") }, [notListening]),
	"the tokens of a client in a secure cluster were deleted": () => judge(withRejected("issued,dns")),
	"the tokens of the only server of a secure cluster were deleted": () =>
		judge({ members: [serverMember("n1", 1, { disco_rejected: "issued,dns" })], servers: [server("n1")] }),
	"an agent's DNS token was deleted": () => judge(withRejected("dns")),
	"an agent's configured tokens have expired": () => judge(withRejected("agent,default")),
	"a newer agent announces another kind of rejected token": () => judge(withRejected("future")),
	"an agent with rejected tokens has left": () => judge(withRejected("issued,dns", 3)),
};

test("the levels of the status match their golden file", async () => {
	const lines = Object.entries(scenarios).map(([name, play]) => {
		const status = play();
		const [first] = status.Problems.filter(({ IsDetail }) => !IsDetail);
		return `${name} | ${describeStatus(status)} | ${first?.Text} | ${first?.Advice}\n`;
	});

	await expect(lines.join("")).toMatchFileSnapshot("golden/levels.txt");
});
