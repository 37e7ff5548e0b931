import { expect, test } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { type ContainerDraft, inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { metadataSpelling } from "./metadata.ts";
import { type MappingOptions, servicesFromContainer } from "./services-from-container.ts";

function map(draft: ContainerDraft, options: Partial<MappingOptions> = {}) {
	const all = { ...plainMapping, internal: true, explicit: true, ...options };
	return servicesFromContainer(parseContainer(inspectResponse(draft)), undefined, "", all);
}
const brief = (...args: Parameters<typeof map>) =>
	map(...args).services.map(({ name, port, meta }) => [name, port, meta]);
const metaOf = (...args: Parameters<typeof map>) => map(...args).services[0]?.meta;
const route = { route: "a.test" };
const environment = { SERVICE_5000_ROUTE: "a.test" };

test.each<[string, ContainerDraft, unknown[]]>([
	["a port without EXPOSE", { environment }, [["foobar", 5000, route]]],
	[
		"a label",
		{ labels: { "disco.service.81.route": "a.test", "disco.service.81.route.2.auth": "x" } },
		[["foobar", 81, { ...route, route_2_auth: "x" }]],
	],
	[
		"the only port",
		{ exposed: ["81/tcp", "53/udp"], environment: { SERVICE_ROUTE: "a.test" } },
		[["foobar", 81, route]],
	],
	[
		"80 of several",
		{ exposed: ["81/tcp", "82/tcp"], environment: { SERVICE_ROUTE: "a.test" } },
		[["foobar", 80, route]],
	],
	["80 of none", { environment: { SERVICE_ROUTE: '"a.test"\r' } }, [["foobar", 80, route]]],
	[
		"headers with quotes",
		{ environment: { SERVICE_ROUTE: "a.test", SERVICE_ROUTE_HEADER_A: '""', SERVICE_ROUTE_HEADER_B: '"cache"' } },
		[["foobar", 80, { ...route, route_header_a: "", route_header_b: '"cache"' }]],
	],
	["an empty route", { environment: { SERVICE_5000_ROUTE: "" } }, []],
	["an ignored container", { environment: { ...environment, SERVICE_IGNORE: "1" } }, []],
	["a task of compose run", { environment, labels: { "com.docker.compose.oneoff": "True" } }, []],
	[
		"options for all routed ports",
		{
			exposed: ["9/tcp"],
			environment: { ...environment, SERVICE_81_ROUTE: "b.test", SERVICE_ROUTE_AUTH: "x", SERVICE_NAME: "s" },
		},
		[
			["s-9", 9, {}],
			["s-81", 81, { route: "b.test", route_auth: "x" }],
			["s-5000", 5000, { ...route, route_auth: "x" }],
		],
	],
	[
		"no route",
		{ exposed: ["81/tcp"], environment: { SERVICE_NAME: "s", SERVICE_81_ROUTE_TABLE: "7" } },
		[["s", 81, { route_table: "7" }]],
	],
])("routes: %s", (_, draft, wanted) => {
	expect(brief(draft)).toEqual(wanted);
});

test("-compat knows no routes", () => {
	const options = { compat: true, explicit: false, spelling: metadataSpelling([], true) };
	expect(brief({ environment }, options)).toEqual([]);
});

test("the name depends on the Compose project, and not on the image or its other ports", () => {
	const nameOf = (project: string, draft: ContainerDraft) => {
		const keys = Object.entries({ project, service: "web", "container-number": "1" });
		const labels = Object.fromEntries(keys.map(([key, value]) => [`com.docker.compose.${key}`, value]));
		return map({ environment, labels, ...draft }).services.map(({ name }) => name);
	};
	expect(nameOf("shop", { image: "a:1" })).toEqual(["shop-web"]);
	expect(nameOf("shop", { image: "b:2", exposed: ["9090/tcp"] })).toEqual(["shop-web"]);
	expect(nameOf("blog", { image: "a:1" })).toEqual(["blog-web"]);
});

const headers = (count: number, prefix: string) =>
	Object.fromEntries(Array.from({ length: count }, (_, at) => [`${prefix}${at}`, "x"]));

test.each<[Record<string, string>, string]>([
	[
		{ SERVICE_5000_ROUTE_ALLOW: "10.0.0.1,".repeat(60) },
		"ROUTE_ALLOW cannot be registered: its value is longer than 512 bytes",
	],
	[{ "SERVICE_5000_ROUTE.AUTH": "staff" }, "ROUTE.AUTH cannot be registered"],
	[{ SERVICE_5001_ROUTE_AUTH: "staff" }, "port 5001 has route options but no route"],
	[headers(64, "SERVICE_ROUTE_HEADER_X"), "only 64 keys"],
	[{ SERVICE_5000_ROUTE: `a.test,${"ü".repeat(300)}` }, "ROUTE cannot be registered"],
])("a key that may be lost disables the route (%#)", (more, problem) => {
	const { services, warnings } = map({ environment: { ...environment, ...more } });
	expect(services.map(({ meta }) => meta)).toEqual([{ ...route, route_problem: expect.stringContaining(problem) }]);
	expect(warnings).toEqual([expect.stringContaining(problem)]);
});

test.each([
	"SERVICE5000_ROUTE_ALLOW",
	"SERVICE_5000ROUTE_ALLOW",
	"SERVICE_5000_ROUTEALLOW",
	"SERVICE_5000_ROUTES_ALLOW",
	"SERVICE_5000_ROUTE2_ALLOW",
	"SERVICE_5000_ROUTE2",
	"SERVICE_5000_ROTUE_AUTH",
	"SERVICE_5000_UDP_ROUTE_ALLOW",
	"SERVICE__5000_ROUTE_ALLOW",
	"SERVICE-5000-ROUTE-ALLOW",
	"SERVICES_5000_ROUTE_ALLOW",
	"service_5000_route_allow",
	"disco.service.5000.route.allow",
	"ROUTE_ALLOW",
	"ROUTE2_ALLOW",
])("%s is almost a label, and closes the route", (name) => {
	const meta = metaOf({ environment: { ...environment, [name]: "staff" } });
	expect(meta).toMatchObject({ ...route, route_problem: expect.stringContaining(`${name} is not a route label`) });
});

test.each(["SERVICE_5000_ROUTE2", "SERVICE_5000_ROUTES"])("%s closes only its own address", (name) => {
	const more = name.endsWith("2") ? { SERVICE_5000_ROUTE2_ALLOW: "10.0.0.0/8" } : {};
	expect(metaOf({ environment: { ...environment, [name]: "a.test/admin", ...more } })).toEqual({
		...route,
		route_100: "a.test/admin",
		route_100_problem: expect.stringContaining(name),
	});
});

test("an option that is almost a label closes only the route with its number", () => {
	const labels = { "disco.service.5000.route.2": "b.test", "disco.service.5000.route2.allow": "10.0.0.0/8" };
	expect(metaOf({ environment, labels })).toEqual({
		...route,
		route_2: "b.test",
		route_2_problem: expect.stringContaining("use SERVICE_5000_ROUTE_2_ALLOW"),
	});
});

test("a container whose only address is almost a label keeps its name and Meta, and has a problem", () => {
	const draft = { exposed: ["81/tcp", "82/tcp"], environment: { SERVICE_NAME: "s", SERVICE_81_ROUTES: "a.test" } };
	expect(brief(draft)).toEqual([
		["s-81", 81, { routes: "a.test", route_problem: expect.stringContaining("SERVICE_81_ROUTES") }],
		["s-82", 82, {}],
	]);
});

test("ordinary Meta and variables of the application are harmless", () => {
	const own = {
		SERVICE_ROUTER: "b.test",
		SERVICE_ROUTE53_ZONE: "b.test",
		SERVICE_ROUTES: "/api",
		SERVICE_ROUTE53: "b.test",
	};
	const foreign = { ROUTE: "b.test", ROUTE_AUTH: "/login", APP_ROUTE_ALLOW: "x", SERVICE_81_ROUTE53_WEIGHT: "1" };
	expect(metaOf({ environment: { ...environment, ...foreign }, labels: own })).toEqual({
		...route,
		router: "b.test",
		route53_zone: "b.test",
		route53: "b.test",
		routes: "/api",
	});
});

test("other Meta cannot push out the protection of a route", () => {
	const meta = metaOf({
		labels: headers(70, "SERVICE_X"),
		environment: { ...environment, SERVICE_ROUTE_AUTH: "staff" },
	});
	expect(meta).toMatchObject({ ...route, route_auth: "staff" });
});

test("without -internal, a routed port must be published at the registered address", () => {
	const at = (...bindings: string[]) =>
		brief({ environment, published: { "5000/tcp": bindings } }, { internal: false, ip: "10.0.0.1" });
	expect(at("0.0.0.0:8001")).toEqual([["foobar", 8001, route]]);
	expect(at("10.0.0.1:8001")).toEqual([["foobar", 8001, route]]);
	const refused = (text: string) => ({ ...route, route_problem: expect.stringContaining(text) });
	expect(at("127.0.0.1:8001")).toEqual([["foobar", 8001, refused("published only at 127.0.0.1")]]);
	expect(at()).toEqual([["foobar", 5000, refused("-p 10.0.0.1::5000")]]);
	expect(brief({ environment, networkMode: "host" }, { internal: false, ip: "10.0.0.1" })).toEqual([
		["foobar", 5000, route],
	]);
});

function withVariables(variables: readonly string[], options: Partial<MappingOptions> = {}) {
	const container = { ...parseContainer(inspectResponse()), environment: variables };
	return servicesFromContainer(container, undefined, "", {
		...plainMapping,
		internal: true,
		explicit: true,
		...options,
	});
}

test.each([
	["SERVICE_5000_ROUTE_ALLOW", "SERVICE_5000_ROUTE_ALLOW has no value; use SERVICE_5000_ROUTE_ALLOW=VALUE"],
	["SERVICE_ROUTE_AUTH: staff", "SERVICE_ROUTE_AUTH has no value; use SERVICE_ROUTE_AUTH=VALUE"],
	["SERVICE_5000_ALLOW=lan", "SERVICE_5000_ALLOW is not a route label; use SERVICE_5000_ROUTE_ALLOW"],
	["SERVICE_AUTH=staff", "SERVICE_AUTH is not a route label; use SERVICE_ROUTE_AUTH"],
	["SERVICE_5000_ROUTE_WEIGHT", undefined],
	["SERVICE_ROUTER", undefined],
	["SERVICE_AUTH=http://auth:8080", undefined],
	["SERVICE_LIMIT=5", undefined],
])("the variable %s gives a route the problem %s", (variable, route_problem) => {
	const { services } = withVariables(["SERVICE_5000_ROUTE=a.test", variable]);
	expect(services.map(({ meta }) => meta["route_problem"])).toEqual([route_problem]);
});

test.each(["SERVICE_5000_ROUTE=", "SERVICE_ROUTE"])("the empty route %s is reported", (variable) => {
	expect(withVariables([variable]).warnings.join()).toContain("ROUTE is empty");
	expect(withVariables([variable], { hasLink: true }).services[0]?.meta["route_problem"]).toContain("ROUTE is empty");
});
