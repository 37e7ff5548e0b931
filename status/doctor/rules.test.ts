import { expect, it } from "vitest";
import type { HealthCheck } from "../../protocol/api/index.ts";
import type { Facts } from "../facts.ts";
import { buildStatus } from "../status.ts";
import { healthy, member, server, serverMember } from "../testing/facts.ts";
import { formatFindings } from "../text/report.ts";
import { formatClusterStatus } from "../text/text.ts";
import { addLocalChecks } from "./diagnose.ts";
import type { LocalFacts } from "./local-facts.ts";

const nowMs = Date.UTC(2026, 0, 1);
const healthyLocally = {
	domain: "consul.",
	dns: "found",
	resolver: undefined,
	keyrings: [{ pool: "dc1", memberCount: 1, installed: [1], primary: [1] }],
	checks: [],
	closedPorts: [],
	nodes: [{ node: "n1", address: "10.0.0.1", isExternal: false, hasAgentCheck: true, services: [] }],
} as const;

function findings(facts: Facts & Partial<LocalFacts>, atMs: number) {
	const local = { ...healthyLocally, ...facts, services: [], clocks: [], certificates: [], unanswered: [] };
	return addLocalChecks(buildStatus(facts, atMs), local, atMs).findings;
}

const etcd = {
	endpoint: "etcd:2379",
	version: "3.4.23",
	isReachable: true,
	isRefused: false,
	databaseBytes: 1e6,
	hasNoSpace: false,
};
const disk = (change: Partial<NonNullable<Facts["disk"]>>) => ({
	disk: { dir: "/data", freeBytes: 1e12, freeFiles: 1e6, isWritable: true, mode: 0o700, ...change },
});
const announced = (tags: Record<string, string>) => ({ members: [serverMember("n1", 1, tags)] });
const certificate = (notBeforeMs: number, notAfterMs: number) => ({
	certificates: [{ source: "a.pem", notBeforeMs, notAfterMs, isServerCertificate: false }],
});
const check = (change: Partial<HealthCheck>) => ({
	unhealthy: [
		{
			Node: "n1",
			CheckID: "c",
			Name: "c",
			Status: "critical",
			Notes: "",
			Output: "",
			ServiceID: "web",
			ServiceName: "web",
			...change,
		},
	] as Facts["unhealthy"],
});
/** Returns the facts for a cluster of these servers, in which the servers in `lost` have failed. */
function cluster(names: readonly string[], lost: readonly string[] = []): Partial<Facts> {
	return {
		leader: names.length - lost.length > names.length / 2 ? `${names[0]}:8300` : "",
		servers: names.map((name) => server(name, { isAlive: !lost.includes(name) })),
		members: names.map((name) => serverMember(name, lost.includes(name) ? 4 : 1)),
	};
}

it.each<[string, Partial<Facts>]>([
	["one server", {}],
	["three servers", cluster(["n1", "n2", "n3"])],
	["five servers", cluster(["n1", "n2", "n3", "n4", "n5"])],
	[
		"an agent of Consul",
		{
			members: [
				serverMember("n1", 1, { build: "1.14.4:0.2.0:disco" }),
				member("n2", { tags: { build: "1.14.4:abcdef" } }),
			],
		},
	],
	["an agent that left", { members: [serverMember("n1"), member("web", { status: 3, tags: { build: "1.13.0" } })] }],
	["an open API that denies by default", { httpAddresses: ["tcp://[::]:8500"], deniesByDefault: true }],
	["an API for the inner network", { httpAddresses: ["tcp://10.0.0.1:8500"], remoteScripts: false }],
	["a service whose name has dots", { services: [{ ID: "a", Service: "shop.api", Port: 0 }] as never }],
	["two servers on etcd", { ...cluster(["n1", "n2"]), isOnEtcd: true, etcd }],
	["servers that are not running yet", { joinFailure: { code: "join-unreachable", text: "refused", advice: "look" } }],
	["a full disk quota that is not counted", disk({ freeFiles: undefined })],
])("finds nothing wrong with %s", (_, facts) => {
	expect(findings({ ...healthy, ...facts }, nowMs)).toEqual([]);
});

it.each<[string, Partial<Facts & LocalFacts>]>([
	["NOTIFY_FAILED", { notifyFailures: ["the receiver refused"] }],
	[
		"SERVICE_DOWN",
		{
			summaries: [
				{
					Name: "web",
					Status: "",
					Reason: "",
					InstanceCount: 1,
					InstancesCritical: 1,
					InstancesWarning: 0,
					InstancesMaintenance: 0,
				},
			] as never,
		},
	],
	["DNS_SILENT", { dns: "silent" }],
	["DNS_NODE_UNKNOWN", { dns: "unknown" }],
	["DNS_DENIED", { dns: "unknown", deniesByDefault: true }],
	["MEMBER_FAILED", { members: [serverMember("n1"), member("n2", { status: 4 })] }],
	["VERSION_DIFFERS", { members: [serverMember("n1"), member("n2", { tags: { build: "1.13.0" } })] }],
	[
		"VERSION_DIFFERS",
		{
			members: [
				serverMember("n1", 1, { build: "1.14.4:0.2.0:disco" }),
				member("n2", { tags: { build: "1.14.4:0.3.0:disco" } }),
			],
		},
	],
	["NAME_DOUBLE", { members: [serverMember("n1"), member("web"), member("Web", { address: "10.0.0.2" })] }],
	["NAME_DOUBLE", { nameConflicts: ["web 10.0.0.2:8301 10.0.0.3:8301"] }],
	[
		"NODE_ID_DOUBLE",
		{ members: [serverMember("n1"), member("a", { tags: { id: "x" } }), member("b", { tags: { id: "x" } })] },
	],
	["ADDRESS_GONE", { isAddressGone: true }],
	["ADVERTISE_LOOPBACK", { advertiseAddress: "127.0.0.1", members: [serverMember("n1"), member("n2")] }],
	["GOSSIP_KEYS_DIFFER", { keyrings: [{ pool: "dc1", memberCount: 3, installed: [3, 2], primary: [3] }] }],
	["GOSSIP_KEYS_DIFFER", { keyrings: [{ pool: "dc1", memberCount: 3, installed: [3, 3], primary: [2, 1] }] }],
	["NO_LEADER", { leader: "", servers: [], isLogStopped: true }],
	[
		"JOIN_UNREACHABLE",
		{ leader: "", isServer: false, joinFailure: { code: "join-unreachable", text: "refused", advice: "look" } },
	],
	["NODE_ID_DOUBLE", { leader: "", joinFailure: { code: "node-id-double", text: "taken", advice: "stop it" } }],
	["DISK_FULL", announced({ disco_fault: "disk-full" })],
	["DISK_FULL", { ...announced({ disco_fault: "disk-low" }), ...disk({ freeBytes: 1_000 }) }],
	["DISK_LOW", announced({ disco_disk: "low" })],
	["DISK_FULL", announced({ disco_disk: "low", disco_fault: "disk-low" })],
	["SERVER_STOPPED", announced({ disco_fault: "log-failed" })],
	["ETCD_NO_SPACE", announced({ disco_fault: "etcd-full" })],
	["ETCD_UNREACHABLE", announced({ disco_fault: "etcd-unreachable" })],
	["STATE_LARGE", announced({ disco_state: "70", disco_quota: "4194304" })],
	["STATE_FULL", announced({ disco_state: "100" })],
	["SERVERS_UNKNOWN", { servers: [server("n1", { isHealthy: undefined })] }],
	["SERVICES_UNKNOWN", { unanswered: [{ code: "services-unknown", subject: "the services", error: "time-out" }] }],
	["TOKEN_LIMITED", { isFiltered: true }],
	["MEMBER_FAILED", check({ CheckID: "serfHealth", Node: "gone", ServiceID: "" })],
	[
		"ROUTE_PROBLEM",
		{
			routes: [
				{
					State: "degraded",
					Ready: 1,
					Total: 1,
					Address: "a",
					Service: "a",
					Problems: ["no certificate"],
					Instances: [],
				},
			] as never,
		},
	],
	["LEADER_CHANGES_OFTEN", { leaderChanges: 9 }],
	["NO_SPARE_SERVER", cluster(["n1", "n2"])],
	["SERVERS_EVEN", cluster(["n1", "n2", "n3", "n4"])],
	["SERVER_UNHEALTHY", { servers: [server("n1"), server("n2", { isHealthy: false, behindCount: 900 }), server("n3")] }],
	["SERVER_SEPARATE", { members: [serverMember("n1"), serverMember("n2", 1, { bootstrap: "1" })] }],
	["NO_LEADER", { ...cluster(["n1", "n2"]), leader: "", isOnEtcd: true, etcd }],
	["ETCD_UNREACHABLE", { leader: "", isOnEtcd: true, etcd: { ...etcd, isReachable: false } }],
	["ETCD_UNREACHABLE", { isOnEtcd: true, etcd: { ...etcd, isReachable: false } }],
	["ETCD_REFUSED", { isOnEtcd: true, etcd: { ...etcd, isReachable: false, isRefused: true } }],
	["ETCD_NO_SPACE", { leader: "", isOnEtcd: true, etcd: { ...etcd, hasNoSpace: true } }],
	["ETCD_NO_SPACE", { isOnEtcd: true, etcd: { ...etcd, hasNoSpace: true } }],
	["ETCD_DATABASE_LARGE", { isOnEtcd: true, etcd: { ...etcd, databaseBytes: 1.6 * 1024 ** 3 } }],
	["NODE_NAME_NOT_DNS", { node: "my_node" }],
	["DISK_FULL", disk({ freeBytes: 1_000 })],
	["DISK_FULL", disk({ freeFiles: 3 })],
	["FOLDER_UNWRITABLE", disk({ isWritable: false })],
	["FOLDER_OPEN", disk({ mode: 0o777 })],
	["DESCRIPTORS_FEW", { process: { pid: 1, openFiles: 40, openFilesMax: 1_024 } }],
	["DESCRIPTORS_FEW", { process: { pid: 1, openFiles: 60_000, openFilesMax: 65_536 } }],
	["CERTIFICATE_EXPIRED", certificate(0, nowMs - 1)],
	["CERTIFICATE_EARLY", certificate(nowMs + 1_000, nowMs + 1e12)],
	["CERTIFICATE_EXPIRES", certificate(0, nowMs + 3_600_000)],
	["SCRIPTS_OPEN", { httpAddresses: ["tcp://[::]:8500"] }],
	["REMOTE_EXEC_OPEN", { httpAddresses: ["tcp://0.0.0.0:8500"], remoteExec: true, remoteScripts: false }],
	["API_OPEN", { httpAddresses: ["tcp://192.0.2.1:8500"], remoteScripts: false }],
	["API_OPEN", { httpAddresses: ["tcp://[::]:8500"], machineAddresses: ["2001:db8::1"], remoteScripts: false }],
	["CLOCK_DIFFERS", { clocks: [{ name: "n2", aheadMs: -5_000 }] }],
	["SERVICE_CRITICAL", check({ Output: "dial tcp 127.0.0.1:9: connect: connection refused" })],
	["SERVICE_WARNING", check({ Status: "warning" })],
	["NODE_WARNING", check({ ServiceID: "", ServiceName: "", Status: "warning" })],
	["NODE_CRITICAL", check({ ServiceID: "", ServiceName: "" })],
	["CHECK_TIMEOUT", check({ Output: "Timed out (1s) running check" })],
	["CHECK_TIMEOUT", check({ Output: "dial tcp 10.0.0.1:80: i/o timeout" })],
	["CHECK_TIMEOUT", check({ Output: 'Get "http://h/": context deadline exceeded' })],
	["TTL_EXPIRED", check({ Output: "TTL expired" })],
	["MAINTENANCE", check({ CheckID: "_service_maintenance:web", Notes: "disk is replaced" })],
])("finds %s", (code, fault) => {
	const found = findings({ ...healthy, ...fault }, nowMs);
	expect(found.map((each) => each.code)).toEqual([code]);
	expect(found[0]?.advice).not.toBe("");
});

it.each([
	["two of three", ["n2", "n3"]],
	["all but one of five", ["n2", "n3", "n4", "n5"]],
])("never advises to remove a server after the loss of %s", (_, lost) => {
	const facts = { ...healthy, ...cluster(["n1", ...lost], lost) };
	const found = findings(facts, nowMs);
	expect(found.map(({ code }) => code)).toEqual(["NO_LEADER"]);
	const advice = found[0]?.advice ?? "";
	expect(advice).toContain("keep the data directories of n1");
	expect(advice).toContain("/data/raft/peers.json");
	expect(advice).toContain('[{"id":"n1","address":"n1:8300","non_voter":false}]');
	// The advice mentions these only to warn against using them.
	expect(advice.match(/force-leave|remove-peer|-bootstrap/g)).toHaveLength(3);
});

it("names a server that started without its data", () => {
	const { servers, ...rest } = cluster(["n1", "n2", "n3"], ["n2", "n3"]);
	const replaced = servers?.map((server) => ({ ...server, isReplaced: server.id === "n3" }));
	const [found] = findings({ ...healthy, ...rest, servers: replaced ?? [] }, nowMs);
	expect(found?.advice).toContain("n3 is running without its previous data");
	expect(found?.advice).toContain("disco cluster recover -force");
});

it("does not say which of two separate servers has the data", () => {
	const [found] = findings({ ...healthy, members: [serverMember("n1"), serverMember("n2")] }, nowMs);
	expect(found?.advice).toMatch(/^find out which data you want to keep.*\n1. Save both.*\n.*Do not delete it/);
});

it("does not take a lost server that is returning for one with separate data", () => {
	const returning = serverMember("n2");
	const lost = { Name: "n2", Address: "", Removed: "2026-01-02T03:04:05.000Z", Services: [], Instances: 0 };
	const codes = (ID: string) =>
		findings({ ...healthy, members: [serverMember("n1"), returning], lostServers: [{ ...lost, ID }] }, nowMs)
			.map(({ code }) => code)
			.filter((code) => code.startsWith("SERVER_"));

	expect(codes(returning.Tags["id"] ?? "")).toEqual(["SERVER_LOST"]);
	expect(codes("the ID before its data was removed")).toContain("SERVER_SEPARATE");
});

it("names a server that autopilot removed, with its services", () => {
	const lost = { ID: "3", Name: "s3", Address: "10.0.0.3:8300", Removed: "2026-01-02T03:04:05.000Z" };
	const found = (lostServers: Facts["lostServers"]) =>
		findings({ ...healthy, lostServers }, 0).filter(({ code }) => code.startsWith("SERVER"));
	expect(found([{ ...lost, Services: ["billing"], Instances: 2 }])).toMatchObject([
		{
			code: "SERVER_LOST",
			severity: "critical",
			advice: expect.stringContaining("disco cluster remove s3 (in an open cluster: disco force-leave s3)"),
			text: "server s3 failed, and was removed at 2026-01-02 03:04:05 UTC with 2 service instances (billing)",
		},
	]);
	expect(found([{ ...lost, Services: [], Instances: 0 }])).toMatchObject([{ severity: "warning" }]);
	expect(found({ error: "no answer" })).toMatchObject([{ code: "SERVERS_UNKNOWN" }]);
});

it("reports a failed request for the servers once", () => {
	const facts = { ...healthy, servers: [], serversError: "no answer", lostServers: { error: "no answer" } };
	expect(findings(facts, 0).filter(({ code }) => code.startsWith("SERVER"))).toMatchObject([
		{ code: "SERVERS_UNKNOWN", text: "failed to read the list of servers: no answer" },
	]);
});

it("advises to replace a lost server before it is removed", () => {
	const found = findings({ ...healthy, ...cluster(["n1", "n2", "n3"], ["n3"]) }, nowMs);
	expect(found.map(({ code }) => code)).toEqual(["SERVER_FAILED", "NO_SPARE_SERVER"]);
	expect(found[0]?.advice).toMatch(/start it again.*add a new server.*first, then run disco cluster remove n3/);
});

it("says that any server can lead on etcd", () => {
	const lost = { ...cluster(["n1", "n2", "n3"], ["n2", "n3"]), leader: "n1:8300", isOnEtcd: true, etcd };
	const found = findings({ ...healthy, ...lost }, nowMs);
	expect(found.map(({ code }) => code)).toEqual(["SERVER_FAILED", "SERVER_FAILED", "NO_SPARE_SERVER"]);
	expect(formatFindings(found, 80)).not.toContain("data directory");
});

it("hides passwords in the output of checks", () => {
	const [found] = findings({ ...healthy, ...check({ Output: 'Get "http://u:SECRET@h/": refused' }) }, nowMs);
	expect(found?.text).toContain("http://u:***@h/");
});

it("counts findings of one kind instead of printing hundreds, and fits 80 columns", () => {
	const many = Array.from({ length: 300 }, (_, at) => check({ ServiceID: `web-${at}` }).unhealthy[0] as HealthCheck);
	const text = formatFindings(findings({ ...healthy, unhealthy: many }, nowMs), 80);
	expect(text).toContain("SERVICE_CRITICAL: 295 more; use -format=json to list them all");
	expect(text.split("\n").length).toBeLessThan(30);
	expect(Math.max(...text.split("\n").map((line) => line.length))).toBeLessThanOrEqual(80);
});

it("names expired certificates as the cause if no server leads", () => {
	const expired = { source: "n1:8300", notBeforeMs: 0, notAfterMs: nowMs - 1 };
	const adviceFor = (isServerCertificate: boolean) => {
		const facts = {
			...healthy,
			...cluster(["n1", "n2", "n3"]),
			leader: "",
			certificates: [{ ...expired, isServerCertificate }],
		};
		return findings(facts, nowMs).find(({ code }) => code === "NO_LEADER")?.advice;
	};
	expect(adviceFor(true)).toContain("replace the expired certificates");
	expect(adviceFor(false)).toContain("try again");
});

it.each<[string, Partial<Facts>]>([
	["has failed", { servers: [server("n1"), server("n2"), server("n3", { isAlive: false })] }],
	["is behind", { servers: [server("n1"), server("n2"), server("n3", { isHealthy: false, behindCount: 1 })] }],
])("advises to upgrade a server that went back to an older version and %s", (_, { servers = [] }) => {
	const isAlive = servers[2]?.isAlive === true;
	const newer = { build: "1.14.4:0.3.0:disco", disco_data: "5" };
	const older = { build: "1.14.4:0.2.0:disco", disco_data: "4" };
	const members = [
		serverMember("n1", 1, newer),
		serverMember("n2", 1, newer),
		serverMember("n3", isAlive ? 1 : 4, older),
	];
	const found = findings({ ...healthy, members, servers }, nowMs);
	const { advice } = found.find(({ code }) => code === (isAlive ? "SERVER_UNHEALTHY" : "SERVER_FAILED")) ?? {};
	expect(advice).toContain("install disco 0.3.0 on the server and start it with its data directory");
	const [own] = findings({ ...healthy, members, servers, leader: "", nodeId: "n3", isLogStopped: true }, nowMs);
	expect(own).toMatchObject({
		code: "NO_LEADER",
		advice: expect.stringContaining("install disco 0.3.0 on the server"),
	});
});

const renderReport = (change: Partial<Facts>) => {
	const facts = { ...healthy, ...change };
	return formatClusterStatus(buildStatus(facts, nowMs), { width: 80, nowMs });
};

it("prints the status first, and one line for each service that is not healthy", () => {
	const summary = (Name: string, InstanceCount: number, InstancesCritical: number, Reason: string) => {
		const ChangedAt = new Date(nowMs - 720_000).toISOString();
		return {
			Name,
			Status: "",
			InstanceCount,
			InstancesCritical,
			InstancesWarning: 0,
			InstancesMaintenance: 0,
			Reason,
			ChangedAt,
		};
	};

	const Removed = new Date(nowMs - 240_000).toISOString();
	const text = renderReport({
		...check({}),
		lostServers: [
			{ ID: "3", Name: "s3", Address: "", Removed, Services: ["api", "mailer", "scheduler"], Instances: 3 },
		],
		routes: [
			{
				Address: "blog.test",
				Service: "blog",
				State: "degraded",
				Ready: 1,
				Total: 1,
				Problems: ["no certificate"],
				Instances: [],
			},
		] as never,
		summaries: [
			summary("api", 8, 3, 'Get "http://u:SECRET@h/": dial tcp 10.0.0.1:80: connect: connection refused'),
			summary("docs", 1, 0, ""),
			summary("mailer", 1, 0, ""),
			{ ...summary("cart", 3, 0, "429 Too Many Requests"), InstancesWarning: 1 },
			summary("web", 2, 2, `HTTP GET http://h/health: 500 Internal Server Error Output: ${"long ".repeat(30)}`),
		] as never,
	});

	expect(text).toMatch(/^CRITICAL {2}Machine s3 is lost, and 2 services are down.\n\nLOST {2}s3 {2}failed/);
	expect(text).toContain(
		"4 min ago, with 3 instances on it.\n      The cluster stops if another server fails. Start s3",
	);
	expect(text).toMatch(/\nNext: {4}disco services scheduler\n$/);
	expect(text).toContain(
		[
			"STATE     SERVICE    SERVING  SINCE   CAUSE",
			"DOWN      scheduler  0        4 min   lost with s3",
			"DOWN      web        0/2      12 min  500 Internal Server Error long long long …",
			"degraded  api        5/8      12 min  connection refused; some lost with s3",
			"degraded  cart       3/3      12 min  1 warning: 429 Too Many Requests",
			"run disco services NAME to see the full cause",
			"Losing s3 also degrades mailer.",
			"",
			"blog.test: no certificate (for 0 s)",
			"",
			"Healthy: 1/2 servers, 1/2 nodes, 1/6 services, 0/1 routes",
		].join("\n"),
	);
	expect(/\nCodes: {3}(.*)\nNext:/s.exec(text)?.[1]?.split(/,\s+/).sort()).toEqual([
		"ROUTE_DEGRADED",
		"SERVER_LOST",
		"SERVICE_DEGRADED",
		"SERVICE_DOWN",
	]);
	expect(text).not.toContain("SERVICE_CRITICAL");
	expect(Math.max(...text.split("\n").map((line) => line.length))).toBe(80);
});

it("does not count the missing spare server as a warning of its own", () => {
	const text = renderReport({
		members: [serverMember("n1"), serverMember("n2")],
		servers: [server("n1"), server("n2")],
		lostServers: [
			{ ID: "3", Name: "n3", Address: "", Removed: new Date(nowMs).toISOString(), Services: [], Instances: 0 },
		],
	});
	expect(text).toMatch(/^WARNING {2}A server is lost\.\n.*The cluster stops if another server fails/s);
});

it("says that everything is healthy only if everything is known", () => {
	expect(renderReport({})).toMatch(/^OK {2}Everything is healthy/);
	expect(renderReport({})).not.toContain("Codes:");
	expect(renderReport({ unchecked: ["routes"] })).toMatch(/^OK {2}No problem was found, but.*Unknown: routes/s);
	const unanswered = [{ code: "services-unknown", subject: "the services", error: "time-out" }] as const;
	expect(renderReport({ summaries: undefined, unanswered })).toMatch(
		/^UNKNOWN {2}Some health information is missing.*Unknown: services/s,
	);
});

it.each([
	["has no command", ",0", "on n1; disco does not copy backups off that machine"],
	["has a command", ",1", "on n1"],
])("prints the backup of a server that %s, without a warning", (_, ending, place) => {
	const text = renderReport(announced({ disco_backup: `3600,${nowMs / 1000 - 300},${ending}` }));
	expect(text).toMatch(/^OK /);
	expect(text).toContain(`\nBackup:  5 minutes old, ${place}\n`);
});
