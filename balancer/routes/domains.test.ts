import { expect, test } from "vitest";
import { type DomainRecord, domainsMax } from "../../protocol/routes/domains.ts";
import type { CertificateState } from "../certificates/index.ts";
import { type Compiled, compile } from "../compile.ts";
import { unavailableDomainKeys } from "../proxy/domain-entries.ts";
import { hostRecords } from "../proxy/hosts.ts";
import { mapEntries } from "../proxy/map-entries.ts";
import { routeRecord } from "../proxy/route-record.ts";
import { buildSnapshot } from "../proxy/snapshot.ts";
import { domainsReport } from "../report/domains.ts";
import { buildDomainTable, httpsDomains, noDomains } from "./domains.ts";
import type { RouteInstance } from "./instance.ts";
import { parseClaims } from "./labels.ts";
import { claimFor } from "./testing/claims.ts";

const shop = "shop.customer.example";
const noCertificates: CertificateState = { certificates: new Map(), problems: new Map(), thumbprint: "print" };

function instance(Name: string, Meta: Record<string, string>, fields: Partial<RouteInstance> = {}): RouteInstance {
	return claimFor("unused.example", {}, { Name, ID: Name, Meta, ...fields }).instance;
}

/** Takes `SERVICE/DOMAIN`, oldest first. */
function given(...keys: readonly string[]): readonly DomainRecord[] {
	return keys.map((key, at) => {
		const [service = "", host = ""] = key.split("/");
		return { host, service, createIndex: at + 1, addedAtMs: 0 };
	});
}

interface Setup {
	readonly reserved?: Record<string, string[]>;
	readonly certificates?: CertificateState;
	readonly previous?: Compiled;
	readonly nowMs?: number;
}

function serve(instances: readonly RouteInstance[], domains: readonly DomainRecord[], setup: Setup = {}) {
	const { certificates = noCertificates, previous, nowMs = 0 } = setup;
	const reserved = new Map(Object.entries(setup.reserved ?? {}));
	const records = { users: new Map(), sets: new Map(), owners: new Map(), reserved, domains };
	const compiled = compile(
		{
			...{ records, numbers: new Map(), backendCount: 0, nowMs, template: { text: "", builtIn: "" } },
			claims: instances.flatMap((each) => parseClaims(each, false)),
			settings: { kind: "haproxy", tcpPorts: [], partials: new Set<string>() },
			nginxProxyFiles: { paths: {}, hasDirs: false, problem: undefined },
		},
		previous,
	);

	const { table } = compiled;
	const input = { table, users: records.users, instancesOf: () => [], certificates };
	const snapshot = buildSnapshot(
		{ ...input, domains: buildDomainTable(table, records, noDomains, "lb.example") },
		undefined,
	);
	const backends = new Map([...snapshot.backends].map(([number, { backend }]) => [number, backend.name]));
	const entries = mapEntries(snapshot, { backends, entries: new Map() }, { httpPort: 80, httpsPort: 443 });

	return {
		compiled,
		snapshot,
		/** Returns a host's map entries, without the host. */
		entriesOf: (host: string) =>
			Object.fromEntries(
				[...entries]
					.filter(([key]) => key.includes(`//${host}/`))
					.map(([key, value]) => [key.replace(host, ""), value]),
			),
		origins: snapshot.domains.served.map(({ origin }) => origin.host),
		problems: snapshot.domains.unserved.map(({ service, state, problem }) => `${service} ${state}: ${problem}`),
		report: (isBehindTlsProxy = false) =>
			domainsReport(snapshot, { driver: undefined, isBehindTlsProxy, nowMs: 1_000 }),
	};
}

const web = instance("web", { route: "app.example.com" });

test("a domain leads to the backends of its service's host, with their protections", () => {
	const labels = { route: "app.example.com", route_2: "app.example.com/admin", route_2_allow: "lan" };
	const { entriesOf } = serve([instance("web", labels)], given(`web/${shop}`));

	expect(entriesOf(shop)).toEqual(entriesOf("app.example.com"));
	expect(entriesOf(shop)).toMatchObject({
		"https:///admin/": expect.stringMatching(/^route_\d+_a/),
		"guarded:///": "guarded",
		"http:///": "https",
		"http:///.well-known/acme-challenge/disco-host-check-": "acme:print",
	});
});

test("a path that another service has on that host reaches neither service", () => {
	const admin = instance("admin", { route: "app.example.com/admin", route_allow: "lan" });
	const { entriesOf, snapshot } = serve([web, admin], given(`web/${shop}`));
	expect(entriesOf(shop)["https:///admin/"]).toBe("unknown");

	const records = [...snapshot.backends.values()].map(({ backend, route }) => routeRecord(backend, route));
	const forNginx = hostRecords(records, [], noCertificates, snapshot.domains).find(({ Name }) => Name === shop);
	expect(forNginx?.HTTPS.map(({ Path, Available }) => [Path, Available])).toEqual([
		["/admin", false],
		["", true],
	]);
});

test("5,000 domains need no backend", () => {
	const many = given(...Array.from({ length: 5_000 }, (_, at) => `web/c${at}.example`));
	const [without, withDomains] = [serve([web], []), serve([web], many)];

	expect(withDomains.snapshot.backends).toEqual(without.snapshot.backends);
	expect(withDomains.entriesOf("c4999.example")).toEqual(without.entriesOf("app.example.com"));
});

test.each<[Record<string, string>, string[]]>([
	[{ route: "b.example.com,a.example.com" }, ["b.example.com"]],
	[{ route_10: "a.example.com", route_2: "b.example.com" }, ["b.example.com"]],
	[{ route: "http://web.internal", route_2: "b.example.com" }, ["b.example.com"]],
	[{ route: "www.example.com", route_redirect_from: "example.com" }, ["www.example.com"]],
	[{ route: "*.example.com" }, ["*.example.com"]],
	// Such a name is protected by nothing but its name.
	[{ route: "http://web.internal,web.localhost" }, []],
	[{ route: "tls://db.example.com" }, []],
])("the labels %j give a domain the host %j", (labels, origins) => {
	expect(serve([instance("web", labels)], given(`web/${shop}`)).origins).toEqual(origins);
});

test("an open host does not replace the protected one that the service was refused", () => {
	const labels = { route: "app.example.com", route_allow: "lan", route_2: "open.example.com" };
	const setup = { reserved: { "app.example.com": ["other"] } };
	const { entriesOf, problems } = serve([instance("web", labels)], given(`web/${shop}`), setup);

	expect(entriesOf(shop)).toEqual({});
	expect(problems).toEqual(["web down: the service has no public route for HTTP or HTTPS"]);
});

test("a new version's host counts once that version is healthy", () => {
	const next = (Status: RouteInstance["Status"]) =>
		instance("web", { route: "new.example.com" }, { ID: "web-2", ModifyIndex: 2, Status });

	expect(serve([web, next("critical")], given(`web/${shop}`)).origins).toEqual(["app.example.com"]);
	expect(serve([web, next("passing")], given(`web/${shop}`)).origins).toEqual(["new.example.com"]);
});

test("a domain holds and then rejects requests like its host while the service has no instance", () => {
	const domains = given(`web/${shop}`);
	const holding = serve([], domains, { previous: serve([web], domains).compiled });
	expect(holding.entriesOf(shop)["https:///"]).toBe("route_1");

	const late = serve([], domains, { previous: holding.compiled, nowMs: 120_000 });
	expect(late.entriesOf(shop)["https:///"]).toBe("unavailable");
	expect(unavailableDomainKeys(late.snapshot.domains)).toEqual([{ key: `https://${shop}/`, isAvailable: false }]);
});

test.each<[string, string, Setup, string]>([
	[`${shop}/api`, shop, {}, "it already has a route"],
	[`tls://${shop}`, shop, {}, "it already has a route"],
	["*.customer.example", shop, {}, "another service has the route *.customer.example"],
	["other.example", shop, { reserved: { [shop]: ["other"] } }, "it is reserved for other services"],
	["other.example", shop, { reserved: { "*.customer.example": [] } }, "it is reserved for other services"],
	["other.example", "other.lb.example", {}, "it is a name for a service"],
])("with another service at %s, a key for %s takes nothing (%j)", (route, host, setup, problem) => {
	const instances = [web, instance("other", { route })];
	const { entriesOf, problems } = serve(instances, given(`web/${host}`), setup);

	expect(problems).toEqual([`web refused: ${problem}`]);
	expect(entriesOf(host)).toEqual(serve(instances, [], setup).entriesOf(host));
});

test("a service may have a domain below its own wildcard, or one that is reserved for it", () => {
	const wildcard = instance("web", { route: "*.customer.example" });
	expect(serve([wildcard], given(`web/${shop}`), { reserved: { [shop]: ["web"] } }).problems).toEqual([]);
});

test("the service that got a domain first keeps it, also while it has no route", () => {
	const { problems, entriesOf } = serve([web], given(`stopped/${shop}`, `web/${shop}`));
	expect(problems).toEqual([expect.stringMatching(/^stopped down/), "web refused: another service has it"]);
	expect(entriesOf(shop)).toEqual({});
});

test("the newest domains beyond the limit are refused", () => {
	const many = given(...Array.from({ length: domainsMax + 1 }, (_, at) => `web/c${at}.example`));
	expect(serve([web], many).snapshot.domains.unserved.map(({ host }) => host)).toEqual([`c${domainsMax}.example`]);
});

test("only a domain that has never had a certificate is pending", () => {
	const certificate = (notAfterMs: number) => ({ source: "acme", pem: "", notAfterMs }) as const;
	const certificates = {
		...noCertificates,
		certificates: new Map([
			["ok.example", certificate(2_000)],
			["left.example", certificate(2_000)],
			["expired.example", certificate(500)],
		]),
		problems: new Map(["a", "b", "left", "expired"].map((name) => [`${name}.example`, "no DNS"])),
	};
	const domains = given(...["a", "ok", "left", "expired", "b"].map((name) => `web/${name}.example`));

	const group = (State: string, ...Names: string[]) => ({ Service: "web", State, Problem: "no DNS", Names });
	expect(serve([web], domains, { certificates }).report()).toEqual({
		Index: 5,
		Groups: [
			group("down", "expired.example"),
			group("degraded", "left.example"),
			group("pending", "a.example", "b.example"),
		],
	});
});

test("a domain needs no certificate if its host has none", () => {
	const plain = serve([instance("web", { route: "http://app.example.com" })], given(`web/${shop}`));
	expect([plain.report()?.Groups, httpsDomains(plain.snapshot.domains).size]).toEqual([[], 0]);
	expect(serve([web], given(`web/${shop}`)).report(true)?.Groups).toEqual([]);
});

test("a report that is too long says so, and leaves room for the routes", () => {
	const many = given(...Array.from({ length: 9_000 }, (_, at) => `web/shop.customer-${at}.example`));
	const report = serve([web], many).report();

	expect(report?.IsTruncated).toBe(true);
	expect(JSON.stringify(report).length).toBeLessThan(125_000);
});
