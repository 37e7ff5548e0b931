import { describe, expect, it } from "vitest";
import { noCounts } from "../../../../lib/traffic/index.ts";
import { type Container, listNames } from "./container.ts";
import { type HostState, planHost } from "./plan.ts";
import { type Definition, parseProject } from "./project.ts";
import { balancersWithout } from "./readings.ts";
import { planRescue } from "./rescue.ts";

const routed = { image: "shop", environment: { SERVICE_5000_ROUTE: "shop.test" } };
const startFirst = { deploy: { update_config: { order: "start-first" } } };

function container(name: string, status = "running"): Container {
	return {
		Id: name,
		Name: name,
		Image: "sha256:1",
		RestartCount: 0,
		State: { Status: status, ExitCode: 0, OOMKilled: false },
		Config: { Image: "shop", Hostname: name, Labels: { "com.docker.compose.service": name.replace(/-\d$/, "") } },
		HostConfig: { NetworkMode: "default", PidMode: "", IpcMode: "" },
		Mounts: [],
		NetworkSettings: { Networks: {} },
	};
}

function plan(services: Record<string, Definition>, state: Partial<HostState> = {}) {
	const images = new Map([["stateful", { Id: "sha256:2", Config: { Volumes: { "/data/": {} } } }]]);
	const host = {
		node: "m1",
		containers: [container("web-1")],
		outdated: new Set(["web-1"]),
		images,
		instances: [],
		pending: {},
		orphans: [],
		proxies: new Set<string>(),
		removesOrphans: false,
	};
	return planHost(parseProject(JSON.stringify({ name: "shop", services })), { ...host, ...state });
}

describe("the planner", () => {
	it.each<[Definition, string]>([
		[{ container_name: "web" }, "container_name"],
		[{ ports: [{ published: "8080" }] }, "fixed port"],
		[{ networks: { default: { ipv4_address: "10.0.0.2" } } }, "fixed address"],
		[{ network_mode: "host" }, "host's network"],
		[{ network_mode: "service:vpn" }, "another container"],
		[{ volumes: [{ type: "volume", target: "/data" }] }, "anonymous volume"],
		[{ image: "stateful" }, "anonymous volume"],
		[{ labels: { SERVICE_5432_ROUTE: "tcp://db.internal:5432" } }, "single instance"],
		[{ labels: { SERVICE_ID: "web" } }, "SERVICE_ID"],
		[{ pre_start: [{}] }, "pre_start"],
	])("never overlaps %j", (fields, reason) => {
		expect(plan({ web: { ...routed, ...startFirst, ...fields } })).toMatchObject([
			{ action: "stop-first", reason: expect.stringContaining(reason) },
		]);
	});

	it.each<Definition>([
		{ environment: {} },
		{ volumes: [{ type: "bind", source: "/srv", target: "/srv" }] },
		{ image: "stateful", volumes: [{ type: "volume", source: "data", target: "/data" }] },
	])("overlaps %j only on request", (fields) => {
		expect(plan({ web: { ...routed, ...fields } })[0]?.action).toBe("stop-first");
		expect(plan({ web: { ...routed, ...fields, ...startFirst } })[0]?.action).toBe("start-first");
	});

	it.each<Definition>([
		{ ports: [{}] },
		{ volumes: [{ type: "bind", source: "/srv", target: "/srv", read_only: true }] },
		{ image: "stateful", tmpfs: ["/data:size=1m"] },
		{ labels: { SERVICE_5432_ROUTE: "tcp://db.internal:5432", SERVICE_5432_ROUTE_BALANCE: "true" } },
	])("overlaps %j", (fields) => {
		expect(plan({ web: { ...routed, ...fields } })[0]?.action).toBe("start-first");
	});

	it("runs a job before a change of its dependent, and otherwise not", () => {
		const services = {
			web: { ...routed, depends_on: { job: { condition: "service_completed_successfully" } } },
			job: {},
		};
		const containers = [container("web-1"), container("job-1", "exited")];
		expect(plan(services, { containers }).map(({ action }) => action)).toEqual(["job", "start-first"]);
		expect(plan(services, { containers, outdated: new Set() }).map(({ action }) => action)).toEqual(["none", "none"]);
	});

	it.each(["web-1", "web-2"])(
		"rolls back to the recorded container if %s is outdated after an interruption",
		(name) => {
			const state = { containers: [container("web-1"), container("web-2")], pending: { "web@m1": ["web-1"] } };
			const updates = plan({ web: routed }, { ...state, outdated: new Set([name]) });
			expect(updates.flatMap(({ obsolete, previous }) => [obsolete, previous].map(listNames))).toEqual([name, "web-1"]);
		},
	);
});

describe("a recreation that was cut off", () => {
	it.each([
		[{ old1: "running", new1: "created" }, {}, ""],
		[{ old1: "exited", new1: "created" }, {}, "old1"],
		[{ new1: "created" }, {}, "new1"],
		[{ new1: "created" }, { mayStartSuccessors: false }, ""],
		[{ old2: "exited", new1: "created", new2: "created" }, {}, "old2"],
		[{ old2: "exited", new1: "exited", new2: "created" }, {}, "new2"],
		[{ old1: "exited", new1: "created" }, { mayStartReplaced: false }, "new1"],
		[{ old1: "restarting", new1: "created" }, { mayStartReplaced: false }, ""],
	])("with %j and %j starts %j", (states, choices, started) => {
		const recreation = {
			labels: [],
			replaced: ["old1", "old2"],
			graceMs: 0,
			mayStartReplaced: true,
			mayStartSuccessors: true,
		};
		const containers = Object.entries(states).map(([name, status]) => container(name, status));
		expect(listNames(planRescue({ ...recreation, ...choices }, containers))).toBe(started);
	});
});

describe("the rotation of a new version", () => {
	it("needs every balancer, also a silent one", () => {
		const balancer = (Node: string, InRotation: boolean) => ({
			Node,
			Routes: [
				{
					Address: "shop.test",
					Service: "web",
					Instances: [{ ID: "new", Node: "m1", InRotation, Ejected: false, Counts: noCounts }],
				},
			],
		});
		const report = { Balancers: [balancer("m1", true), balancer("m2", false)], Silent: ["m3"] };
		expect(balancersWithout(report, "m1", "new")).toEqual(["m2", "m3"]);
	});
});
