import { describe, expect, test } from "vitest";
import { parseContainer } from "../container.ts";
import { servicesFromContainer } from "../services-from-container.ts";
import { type ContainerDraft, inspectAnswer } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { parseDialects } from "./index.ts";

function map(draft: ContainerDraft, dialects = "nginx-proxy, Traefik") {
	const options = { ...plainMapping, internal: true, explicit: true, dialects: parseDialects(dialects) };
	return servicesFromContainer(parseContainer(inspectAnswer(draft)), undefined, "", options);
}
const problem = (text: string) => expect.stringContaining(text);

test("labels are translated only on request", () => {
	expect(map({ environment: { VIRTUAL_HOST: "a.test" } }, "").services).toEqual([]);
	expect(() => parseDialects("caddy")).toThrow('"caddy" is neither nginx-proxy nor traefik');
});

describe("nginx-proxy", () => {
	test.each<[Record<string, string>, unknown[]]>([
		[{}, ["a-test", 80, { route: "http://a.test" }]],
		[
			{ VIRTUAL_HOST: "A.test, b.test", ACME_HOST: "a.test", VIRTUAL_PORT: "81" },
			["a-test", 81, { route: "a.test,http://b.test" }],
		],
		[
			{ LETSENCRYPT_HOST: "a.test", VIRTUAL_PATH: "/app/", VIRTUAL_DEST: "/", VIRTUAL_PROTO: "grpc" },
			["a-test-app", 80, { route: "a.test/app", route_rewrite: "/", route_protocol: "h2c" }],
		],
		[{ NETWORK_ACCESS: "internal" }, ["a-test", 80, { route: "http://a.test", route_allow: problem("10.0.0.0/8") }]],
		[
			{ NETWORK_ACCESS: "intern" },
			["a-test", 80, { route: "http://a.test", route_problem: problem("NETWORK_ACCESS") }],
		],
		[{ VIRTUAL_PATH: "~^/(a|b)" }, ["a-test", 80, { route: "http://a.test", route_problem: problem("VIRTUAL_PATH") }]],
		[{ SERVICE_ROUTE_AUTH: "staff" }, ["a-test", 80, { route: "http://a.test", route_auth: "staff" }]],
		[{ SERVICE_ROUTE: "own.test" }, ["foobar", 80, { route: "own.test" }]],
	])("%j", (more, wanted) => {
		const { services } = map({ environment: { VIRTUAL_HOST: "a.test", ...more } });
		expect(services.map(({ name, port, meta }) => [name, port, meta])).toEqual([wanted]);
	});

	test("warns that it cannot see password files", () => {
		expect(map({ environment: { VIRTUAL_HOST: "a.test" } }).warnings).toEqual([problem("htpasswd")]);
	});
});

describe("Traefik", () => {
	const labelsOf = (short: Record<string, string>) =>
		Object.fromEntries(
			Object.entries({ "routers.a.rule": "Host(`a.test`)", ...short }).map(([name, value]) => [
				`traefik.http.${name}`,
				value,
			]),
		);
	const plain = { route: "http://a.test" };
	const uses = (settings: Record<string, string>) => ({
		"routers.a.middlewares": "m@docker",
		...Object.fromEntries(Object.entries(settings).map(([name, value]) => [`middlewares.m.${name}`, value])),
	});

	test.each<[Record<string, string>, object]>([
		[{}, plain],
		[{ "routers.a.tls.certResolver": "le" }, { route: "a.test" }],
		[
			{
				"routers.a.rule": '(Host(`a.test`) || Host("b.test")) && PathPrefix(`/x`, `/y`)',
				"routers.a.entrypoints": "websecure",
			},
			{ route: "a.test/x,a.test/y,b.test/x,b.test/y" },
		],
		[
			{
				...uses({ "redirectscheme.scheme": "https" }),
				"routers.a.entrypoints": "web",
				"routers.b.rule": "Host(`a.test`)",
				"routers.b.tls": "true",
			},
			{ route: "a.test" },
		],
		[uses({ "ipAllowList.sourceRange": "10.0.0.0/8" }), { ...plain, route_allow: "10.0.0.0/8" }],
		[
			uses({ "ipallowlist.sourcerange": "10.0.0.0/8", "ipallowlist.ipstrategy.depth": "2" }),
			{ ...plain, route_use: "m" },
		],
		[uses({ "basicauth.users": "u:$apr1$x" }), { ...plain, route_auth: "m" }],
		[
			uses({ "forwardauth.address": "http://authelia:9091/api/verify" }),
			{ ...plain, route_forward_auth: "authelia/api/verify" },
		],
		[uses({ "ratelimit.average": "100" }), { ...plain, route_limit: "100/1s" }],
		[
			uses({ "headers.customresponseheaders.X-Frame-Options": "DENY" }),
			{ ...plain, route_header_x_frame_options: "DENY" },
		],
		[uses({ "chain.middlewares": "sso@file,m" }), { ...plain, route_use: "sso,m" }],
		[
			{ ...uses({ compress: "true" }), "routers.a.middlewares": "m@file" },
			{ ...plain, route_use: "m" },
		],
		[
			{ ...uses({ "stripprefix.prefixes": "/x" }), "routers.a.rule": "Host(`a.test`) && PathPrefix(`/x`)" },
			{ route: "http://a.test/x", route_rewrite: "/" },
		],
		[uses({ "stripprefix.prefixes": "/x" }), { ...plain, route_use: "m" }],
		[
			{ "routers.a.rule": "Host(`a.test`) && ClientIP(`10.0.0.0/8`)" },
			{ ...plain, route_problem: problem("ClientIP is not supported") },
		],
		[
			{ "routers.a.rule": "Host(`a.test`) && !PathPrefix(`/admin`)" },
			{ ...plain, route_problem: problem("! is not supported") },
		],
		[{ "routers.a.rule": "Host(`a.test`) Method(`GET`)" }, { ...plain, route_problem: problem("syntax") }],
		[{ "routers.a.entrypoints": "vpn" }, { ...plain, route_problem: problem("entry point vpn") }],
		[{ "routers.a.tls.options": "mtls@file" }, { route: "a.test", route_problem: problem("tls.options") }],
		[{ "routers.a.service": "api@internal" }, { ...plain, route_problem: problem("api@internal") }],
	])("%j", (short, meta) => {
		expect(map({ labels: labelsOf(short) }).services.map((service) => service.meta)).toEqual([meta]);
	});

	test.each([
		["PathRegexp(`^/admin`)", "PathRegexp is not supported"],
		["Host(`a.test`) && Method(`POST`)", "Method is not supported"],
		["Host(`a.test`) && PathPrefix(`/admin`)", "/admin.php"],
		["Host(`a.test`) && PathPrefix(`/admin/`)", undefined],
	])("an open router does not serve what %s protects", (rule, text) => {
		const { services } = map({ labels: labelsOf({ "routers.b.rule": rule, "routers.b.middlewares": "sso@file" }) });
		expect(services[0]?.meta["route_problem"]).toEqual(text && problem(text));
	});

	test("uses the port of the service, or else the lowest one, and obeys traefik.enable", () => {
		const ports = (labels: Record<string, string>) =>
			map({ exposed: ["82/tcp", "81/tcp"], labels }).services.map(({ port }) => port);
		expect(ports(labelsOf({}))).toEqual([81]);
		expect(ports(labelsOf({ "services.s.loadbalancer.server.port": "5000" }))).toEqual([5000]);
		expect(ports({ ...labelsOf({}), "traefik.enable": "false" })).toEqual([]);
	});

	test("adds the container's own options to each router", () => {
		const labels = labelsOf({ "routers.b.rule": "Host(`b.test`)", "routers.b.middlewares": "sso" });
		const { services } = map({ labels, environment: { SERVICE_ROUTE_USE: "cors" } });
		expect(services[0]?.meta).toEqual({
			...plain,
			route_use: "cors",
			route_2: "http://b.test",
			route_2_use: "sso,cors",
		});
	});
});
