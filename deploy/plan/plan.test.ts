import { describe, expect, it } from "vitest";
import { noCounts } from "../../protocol/traffic/index.ts";
import { type Container, listNames } from "./container.ts";
import { findCodeMount } from "./mounts.ts";
import { type HostState, planHost } from "./plan.ts";
import { type Definition, parseProject } from "./project.ts";
import { findBalancersNotUsing } from "./readings.ts";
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

const uploads = { type: "bind", source: "/srv/uploads", target: "/uploads" };

function withUploads(name: string): Container {
	return { ...container(name), Mounts: [{ Type: "bind", Source: "/srv/uploads", Destination: "/uploads", RW: true }] };
}

const emptyHost = {
	node: "m1",
	containers: [],
	outdated: new Set(["web-1"]),
	images: new Map([["stateful", { Id: "sha256:2", Config: { Volumes: { "/data/": {} } } }]]),
	instances: [],
	called: [],
	pending: {},
	converting: new Set<string>(),
	orphans: [],
	removesOrphans: false,
};

function plan(services: Record<string, Definition>, state: Partial<HostState> = {}) {
	const host = { ...emptyHost, containers: [container("web-1")], ...state };
	return planHost(parseProject(JSON.stringify({ name: "shop", services })), host);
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

	it("never overlaps a service whose network another one uses", () => {
		const [web] = plan({ web: { ...routed, ...startFirst }, vpn: { image: "vpn", network_mode: "service:web" } });
		expect(web).toMatchObject({ action: "stop-first", reason: "vpn uses its network" });
	});

	it.each([
		["running", "container:web-1", "stop-first"],
		["exited", "container:web-1", "start-first"],
		["running", "default", "start-first"],
	])("with an unselected container that is %s in the network %s, a service gets %s", (status, NetworkMode, action) => {
		const sidecar = { ...container("sidecar-1", status), HostConfig: { NetworkMode, PidMode: "", IpcMode: "" } };
		expect(plan({ web: routed }, { containers: [container("web-1"), sidecar] })).toMatchObject([{ action }]);
	});

	it("says if a routed service stops first only for its published port", () => {
		const reason = (fields: Definition) =>
			plan({ web: { ...routed, ports: [{ published: "80" }], ...fields } })[0]?.reason;

		expect(reason({})).toContain("does not need");
		expect([reason({ volumes: [uploads] }), reason({ environment: {} })]).toEqual(
			Array(2).fill("it publishes a fixed port"),
		);
	});

	it.each([
		[{ WorkingDir: "/uploads/app" }, "/uploads"],
		[{ Cmd: ["node", "/uploads/server.js"] }, "/uploads"],
		[{ WorkingDir: "/uploads", Volumes: { "/uploads": {} } }, undefined],
		[{ WorkingDir: "/uploads-app", Cmd: ["serve", "--data", "/uploads"] }, undefined],
	])("finds the code of %j in the mount %s", (config, path) => {
		const web = withUploads("web-1");
		expect(findCodeMount({ ...web, Config: { ...web.Config, ...config } })).toBe(path);
	});

	it("overlaps with a writable mount only if two containers of the image share it already", () => {
		const web = { ...routed, volumes: [uploads] };
		const writer = (name: string, Image = "sha256:1") => ({ ...withUploads(name), Image });
		const action = (...others: Container[]) => plan({ web }, { containers: [writer("web-1"), ...others] })[0]?.action;

		expect([action(writer("web-2")), action(writer("worker-1"))]).toEqual(["start-first", "start-first"]);
		expect([action(), action(writer("backup-1", "sha256:9"))]).toEqual(["stop-first", "stop-first"]);
	});

	it.each<[Definition["volumes"], number]>([
		[[uploads], 0],
		[[{ ...uploads, source: "/srv/uploads/", target: "/uploads/" }], 0],
		[[], 0],
		[[{ ...uploads, source: "/home/ci/uploads" }], 1],
		[[{ ...uploads, type: "volume", source: "uploads" }], 1],
		[[{ type: "volume", target: "/uploads" }], 1],
	])("with the volumes %j finds %i moves of data", (volumes = [], moves) => {
		expect(plan({ web: { ...routed, volumes } }, { containers: [withUploads("web-1")] })[0]?.movedData).toHaveLength(
			moves,
		);
	});

	it("treats a worker like the routed service whose image it shares, also with a release's image", () => {
		const project = parseProject(
			JSON.stringify({ name: "shop", services: { web: routed, worker: { image: "shop" } } }),
		);
		const services = project.services.map((service) => ({ ...service, image: "shop:old" }));
		const instances = [{ container: "web-1", hasRoute: true, isHttp: true }];

		const host = {
			...emptyHost,
			containers: [container("web-1"), withUploads("worker-1")],
			instances,
		} as unknown as HostState;
		expect(planHost({ ...project, services }, host).map(({ servesVisitors }) => servesVisitors)).toEqual([true, true]);
	});

	it("names the changed variables, and no value", () => {
		const before = container("web-1");
		const containers = [{ ...before, Config: { ...before.Config, Env: ["A=1", "B=1", "PATH=/bin"] } }];
		const [update] = plan({ web: { image: "shop", environment: { A: "1", B: "2", C: "3" } } }, { containers });
		expect(update?.changes).toEqual({ variables: ["B", "C"], mounts: [] });
	});

	it("lets a new service replace the orphan whose route it claims", () => {
		const orphan = (name: string, route: string) => {
			const { Config, ...rest } = container(name);
			return { ...rest, Config: { ...Config, Env: [`SERVICE_80_ROUTE=${route}`] } };
		};
		const orphans = [orphan("site-1", "https://shop.test"), orphan("console-1", "console.test")];
		const [update] = plan({ web: routed }, { containers: orphans, orphans });
		expect([update?.action, listNames(update?.obsolete ?? [])]).toEqual(["start-first", "site-1"]);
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
	it("needs every balancer", () => {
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
		const report = { Balancers: [balancer("m1", true), balancer("m2", false)], Silent: [] };
		expect(findBalancersNotUsing(report, "m1", "new")).toEqual(["m2"]);
	});
});
