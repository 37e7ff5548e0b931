import { expect, it } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { ignoredOptionWarnings, parseCommandLine } from "../options.ts";
import { type ContainerDraft, inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { type MappingOptions, servicesFromContainer } from "./services-from-container.ts";

const published = { "5000/tcp": ["0.0.0.0:8080"] };
const map = (draft: ContainerDraft, options: Partial<MappingOptions> = {}) =>
	servicesFromContainer(parseContainer(inspectResponse(draft)), undefined, "", { ...plainMapping, ...options });
const endpoints = (...given: Parameters<typeof map>) =>
	map(...given).services.map(({ name, address, port }) => `${name} ${address}:${port}`);

it("registers a named port without EXPOSE", () => {
	const environment = { SERVICE_5000_NAME: "api" };
	expect(endpoints({ environment }, { internal: true })).toEqual(["api 172.17.0.2:5000"]);
	expect(endpoints({ environment }, { hasLink: true })).toEqual(["api 172.17.0.2:5000"]);
	expect(endpoints({ environment, networkMode: "host" })).toEqual(["api 192.0.2.1:5000"]);
	expect(map({ environment }).skipped).toContain("(5000/tcp); publish one");
	expect(endpoints({ environment }, { internal: true, compat: true })).toEqual([]);
});

it("renames no other service, and invents no port", () => {
	const environment = {
		SERVICE_NAME: "web",
		SERVICE_9100_NAME: "metrics",
		SERVICE_8080_NAME: "outer",
		SERVICE_1_NAME: "",
	};
	expect(endpoints({ environment, published }, { internal: true })).toEqual([
		"web 172.17.0.2:5000",
		"metrics 172.17.0.2:9100",
	]);
	expect(endpoints({ environment: { SERVICE_53_NAME: "dns" }, exposed: ["53/udp"] }, { internal: true })).toHaveLength(
		1,
	);
});

it.each<[Record<string, string>, RegExp]>([
	[{ SERVICE_8080_NAME: "api" }, /8080 is the host's port.*SERVICE_5000_NAME$/],
	[{ SERVICE_81_TAGS: "a" }, /SERVICE_81_TAGS.*no such port/],
	[{ SERVICE_81_NAME: "a" }, /port 81 is not published/],
	[{ SERVICE_CHECK_HTPP: "/" }, /HTPP.*did you mean CHECK_HTTP\?/],
	[{ SERVICE_5000_CHEK_TCP: "true" }, /did you mean CHECK_TCP\?/],
	[{ SERVICE_CHECK_EXPECTED: "200" }, /EXPECTED is not a check setting/],
	[{ SERVICE_CHECK_INTERVAL: "1s" }, /needs a check/],
	[{ SERVICE_CHECK_HTTPS: "/", SERVICE_CHECK_HTTP_METHOD: "HEAD" }, /HTTP_METHOD is ignored/],
	[{ SERVICE_CHECK_HTTP: "/", SERVICE_CHECK_TCP: "true" }, /CHECK_TCP is ignored/],
	[{ SERVICE_CHECK_HTTP: "http://localhost/health" }, /only the path/],
	[
		{ SERVICE_CHECK_HTTP: "/", SERVICE_CHECK_HEADER: '{"A": "b\\r\\nC: d"}' },
		/HEADER is ignored, because it is invalid/,
	],
])("names the setting that has no effect in %j", (environment, warning) => {
	expect(map({ environment, published }).warnings).toEqual([expect.stringMatching(warning)]);
	expect(map({ environment: { ...environment, SERVICE_IGNORE: "true" }, published }).warnings).toEqual([]);
});

it("accepts an option for a check that Traefik's labels define", () => {
	const labels = {
		"traefik.http.routers.web.rule": "Host(`shop.test`)",
		"traefik.http.services.web.loadbalancer.healthcheck.path": "/health",
		SERVICE_CHECK_INTERVAL: "1s",
	};
	const { services, warnings } = map({ labels, published }, { dialects: ["traefik"] });

	expect(services[0]?.check?.Interval).toBe("1s");
	expect(warnings.join()).not.toContain("CHECK_INTERVAL");
});

it("names options that the registry does not use", () => {
	const warnings = (uri: string) => {
		const line = parseCommandLine(["-ttl=9", "-ttl-refresh=3", "-token-file=t", uri], {});
		return line.kind === "run" ? ignoredOptionWarnings(line.options) : [];
	};
	expect(warnings("consul://")).toEqual([expect.stringMatching(/^-ttl /)]);
	expect(warnings("etcd://")).toEqual([expect.stringMatching(/^-token-file /)]);
});

it.each(['{"Authorization": ["Basic abc"]}', "Authorization: Basic abc"])("sends the header %s", (header) => {
	const { services } = map({ environment: { SERVICE_CHECK_HTTP: "/", SERVICE_CHECK_HEADER: header }, published });
	expect(services[0]?.check?.Header).toEqual({ Authorization: ["Basic abc"] });
});

it.each([
	["/bin/check", ["/bin/check"]],
	[`nc -z $SERVICE_IP \${SERVICE_PORT}`, ["/bin/sh", "-c", "nc -z 192.0.2.1 8080"]],
])("runs the script %s", (SERVICE_CHECK_SCRIPT, args) => {
	expect(map({ environment: { SERVICE_CHECK_SCRIPT }, published }).services[0]?.check?.ScriptArgs).toEqual(args);
});

it("warns about a named port that the image does not expose, if it exposes others", () => {
	const environment = { SERVICE_80_NAME: "shop" };
	const warnings = (draft: ContainerDraft) => map({ environment, ...draft }, { internal: true }).warnings;
	const leftOver = [expect.stringMatching(/SERVICE_80_NAME registers shop at port 80, .* exposes only 8080\/tcp/)];

	expect(warnings({ exposed: ["8080/tcp"] })).toEqual(leftOver);
	expect(warnings({ exposed: ["8080/tcp"], networkMode: "host" })).toEqual(leftOver);
	expect(warnings({ exposed: ["8080/tcp"], labels: { SERVICE_80_ROUTE: "shop.test" } })).toEqual(leftOver);

	expect(warnings({ exposed: [] })).toEqual([]);
	expect(warnings({ exposed: ["80/tcp", "8080/tcp"] })).toEqual([]);
	expect(warnings({ exposed: ["8080/tcp"], published: { "80/tcp": ["0.0.0.0:80"] } })).toEqual([]);
	expect(warnings({ exposed: ["8080/tcp"], labels: { SERVICE_80_IGNORE: "true" } })).toEqual([]);
});

it("ignores a named port that is not exposed, if the only exposed one has the same name", () => {
	const environment = { SERVICE_NAME: "shop", SERVICE_80_NAME: "shop" };
	const mapWith = (more: Record<string, string>) =>
		map({ environment: { ...environment, ...more }, exposed: ["8080/tcp"] }, { internal: true });
	const ports = (more: Record<string, string>) => mapWith(more).services.map(({ port }) => port);

	expect(ports({})).toEqual([8080]);
	expect(mapWith({}).warnings).toEqual([expect.stringMatching(/SERVICE_80_NAME is ignored, .* expose or publish 80/)]);

	expect(ports({ SERVICE_8080_IGNORE: "true" })).toEqual([80]);
	expect(ports({ SERVICE_80_NAME: "admin" })).toHaveLength(2);
});

it("warns about each service that has a doubtful address of the host", () => {
	const warnings = (draft: ContainerDraft, options: Partial<MappingOptions> = {}) =>
		map(draft, { hostAddressWarning: "which is doubtful", ...options }).warnings;
	const guessed = ["container web: foobar is registered at 192.0.2.1, which is doubtful; specify an address with -ip"];

	expect(warnings({ published })).toEqual(guessed);
	expect(warnings({ exposed: ["80/tcp"], networkMode: "host" }, { internal: true })).toEqual(guessed);
	expect(warnings({ published }, { hostAddress: "" })).toEqual([expect.stringMatching(/agent's node.* -ip$/)]);

	expect(warnings({ published }, { ip: "192.0.2.1" })).toEqual([]);
	expect(warnings({ published }, { internal: true, hostAddress: "172.17.0.2" })).toEqual([]);
	expect(warnings({ published }, { network: "bridge" })).toEqual([]);
	expect(warnings({ published: { "80/tcp": ["192.0.2.7:80"] } })).toEqual([]);
});

it.each<ContainerDraft>([
	{ published },
	{ environment: { SERVICE_5000_NAME: "shop", SERVICE_5000_ROUTE: "shop.test" } },
	{ environment: { SERVICE_REGISTER: "ip", SERVICE_CHECK_HTPP: "/" } },
])("skips a task of docker compose run with %j", (draft) => {
	const task = (oneoff: string) => ({ ...draft, labels: { "com.docker.compose.oneoff": oneoff } });

	expect(map(task("True"), { internal: true })).toEqual({
		services: [],
		warnings: [],
		skipped: "container web is skipped: it is a one-off task started by docker compose run",
	});
	expect(endpoints(task("False"), { internal: true })).toHaveLength(1);
});

it("registers a task of docker compose run with -compat", () => {
	expect(endpoints({ published, labels: { "com.docker.compose.oneoff": "True" } }, { compat: true })).toHaveLength(1);
});

const edge = { internal: true, explicit: true };

it.each([
	["SERVICE_NAME_5000", "SERVICE_5000_NAME"],
	["SERVICE_CHECK_HTTP_5000", "SERVICE_5000_CHECK_HTTP"],
	["service_5000_name", "SERVICE_5000_NAME"],
	["service_53_udp_name", "SERVICE_53_UDP_NAME"],
	["service.5000.name", "SERVICE_5000_NAME"],
	["disco.service.name.5000", "SERVICE_5000_NAME"],
	["SERVICE5000_NAME", "SERVICE_5000_NAME"],
	["SERVICES_5000_NAME", "SERVICE_5000_NAME"],
	["SERVICE_5000_NAMES", "SERVICE_5000_NAME"],
	["SERVICE_5000_TAG", "SERVICE_5000_TAGS"],
	["SERVICE_NMAE", "SERVICE_NAME"],
])("suggests the right spelling of %s, and nothing else", (name, suggestion) => {
	const settings = { [name]: "secret" };
	for (const draft of [{ environment: settings }, { labels: settings }, { labels: settings, published }])
		expect(map(draft, edge).warnings).toEqual([`container web: ${name} is not a setting; did you mean ${suggestion}?`]);

	expect(map({ labels: { ...settings, SERVICE_IGNORE: "true" } }, edge).warnings).toEqual([]);
	expect(map({ labels: settings }, { compat: true }).warnings).toEqual([]);
});

it.each<[ContainerDraft, RegExp]>([
	[{ labels: { service_name: "api" }, published }, /did you mean SERVICE_NAME\?/],
	[{ labels: { service_5000_route: "shop.test" } }, /use SERVICE_5000_ROUTE/],
	[{ labels: { SERVICE_5000_TITLE: "api" } }, /no service; set SERVICE_5000_NAME$/],
])("says how to register %j", (draft, advice) => {
	expect(map(draft, edge).warnings).toEqual([expect.stringMatching(advice)]);
});

it.each<ContainerDraft>([
	{ environment: { SERVICE_NAMES: "a", SERVICE_TAG: "v1", SERVICE_GAME: "go", service_name: "a" } },
	{ environment: { SERVICE_NAME_2: "a", SERVICE_URL_5000: "a", DEVICE_100_NAME: "a", SERVICE_NAME_5000: "" } },
	{ environment: { SERVICE_5000_name: "a", SERVICE_5000_DOMAIN: "a", SERVICE_5000_DATE: "a", SERVICE_5000_IP: "a" } },
	{ labels: { "service.name": "a", service_id: "1", "disco.service.5000.name": "a" } },
	{ labels: { SERVICE_5000_NAME: "a", service_name: "a", SERVICE_5000_NAMES: "a,b" } },
	{ labels: { SERVICE_5000_ROUTE: "shop.test", service_name: "a" } },
])("does not mistake %j for misspelt settings", (draft) => {
	expect(map({ ...draft, published }, edge).warnings).toEqual([]);
});

it("warns about a container without a network only if it asks for a service", () => {
	const isolated = { networkMode: "none", addresses: {}, exposed: ["5000/tcp"] };
	const advice = /has no network; .*--network none/;

	for (const environment of [{ SERVICE_5000_NAME: "api" }, { SERVICE_5000_ROUTE: "shop.test" }])
		expect(map({ ...isolated, environment }, edge).warnings).toEqual([expect.stringMatching(advice)]);

	expect(map(isolated).skipped).toMatch(advice);
	expect(map(isolated, { internal: true }).warnings).toEqual([]);
	expect(map({ ...isolated, labels: { SERVICE_NAME: "a", SERVICE_IGNORE: "true" } }, edge).warnings).toEqual([]);
});
