import { describe, expect, test } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { type MappingOptions, servicesFromContainer } from "../mapping/services-from-container.ts";
import { type ContainerDraft, inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { parseDialects, parseTraefikSettings } from "./index.ts";
import { findRow } from "./rows.ts";
import { table } from "./table.ts";

/** Maps a container to services, omitting the Meta that only balancers read. */
function map(draft: ContainerDraft, dialects = "nginx-proxy, Traefik", more: Partial<MappingOptions> = {}) {
	const options = { ...plainMapping, internal: true, explicit: true, dialects: parseDialects(dialects), ...more };
	const { services, warnings } = servicesFromContainer(parseContainer(inspectResponse(draft)), undefined, "", options);
	const shown = (meta: object) =>
		Object.fromEntries(Object.entries(meta).filter(([key]) => !key.startsWith("translated_")));
	return { services: services.map((service) => ({ ...service, meta: shown(service.meta) })), warnings };
}
const problem = (text: string) => expect.stringContaining(text);

test("labels are translated only on request", () => {
	expect(map({ environment: { VIRTUAL_HOST: "a.test" } }, "").services).toEqual([]);
	expect(() => parseDialects("caddy")).toThrow('invalid value "caddy"; expected nginx-proxy or traefik');
});

test("notes where a login and a changed path stand between the sets", () => {
	const labels = {
		"traefik.http.routers.a.rule": "Host(`a.test`)",
		"traefik.http.routers.a.middlewares": "sso,lan@file,short,otp@file",
		"traefik.http.middlewares.sso.forwardauth.address": "http://sso/check",
		"traefik.http.middlewares.short.stripprefix.prefixes": "/x",
	};
	const options = { ...plainMapping, internal: true, explicit: true, dialects: parseDialects("traefik") };
	const { services } = servicesFromContainer(parseContainer(inspectResponse({ labels })), undefined, "", options);
	expect(services[0]?.meta).toMatchObject({ route_use: "lan,otp", translated_order_route: "@login,lan,@path,otp" });
});

test("no row of the table hides a name of a later one", () => {
	const hidden = Object.values(table).flatMap((section) =>
		section.rows.flatMap((row) => row.names.filter((name) => findRow(section, name) !== row)),
	);
	expect(hidden).toEqual([]);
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
		[{ NETWORK_ACCESS: '"Internal"' }, ["a-test", 80, { route: "http://a.test", route_allow: problem("10.0.0.0/8") }]],
		[
			{ EXTERNAL_HTTP_PORT: "8080" },
			["a-test", 80, { route: "http://a.test", route_problem: problem("EXTERNAL_HTTP") }],
		],
		[{ EXTERNAL_HTTP_PORT: "80", VIRTUAL_ENV: "/venv", HOST: "x" }, ["a-test", 80, { route: "http://a.test" }]],
		[
			{ NETWORK_ACESS: "internal" },
			["a-test", 80, { route: "http://a.test", warning_route: "NETWORK_ACESS is not known" }],
		],
		[{ virtual_port: "81" }, ["a-test", 80, { route: "http://a.test", warning_route: problem("use VIRTUAL_PORT") }]],
		[
			{ SSL_POLICY: "Mozilla-Modern" },
			["a-test", 80, { route: "http://a.test", warning_route: problem("SSL_POLICY") }],
		],
		[
			{ CERT_NAME: "a", HSTS: "max-age=60" },
			["a-test", 80, { route: "a.test", route_header_strict_transport_security: "max-age=60" }],
		],
		[{ VIRTUAL_HOST_MULTIPORTS: "{}" }, ["foobar", 80, { route_problem: problem("VIRTUAL_HOST_MULTIPORTS") }]],
		[{ SERVICE_ROUTE_AUTH: "staff" }, ["a-test", 80, { route: "http://a.test", route_auth: "staff" }]],
		[{ SERVICE_ROUTE: "own.test" }, ["foobar", 80, { route: "own.test" }]],
	])("%j", (more, wanted) => {
		const { services } = map({ environment: { VIRTUAL_HOST: "a.test", ...more } });
		expect(services.map(({ name, port, meta }) => [name, port, meta])).toEqual([wanted]);
	});

	test.each([
		["ssl_verify_client", "optional", ["route", "route_problem"]],
		["ssl_verify_client", "off", ["route"]],
		["loadbalance", "ip_hash;", ["route", "warning_route"]],
		["new", "1", ["route", "warning_route"]],
	])("the label %s=%s", (name, value, keys) => {
		const labels = { [`com.github.nginx-proxy.nginx-proxy.${name}`]: value };
		expect(Object.keys(map({ environment: { VIRTUAL_HOST: "a.test" }, labels }).services[0]?.meta ?? {})).toEqual(keys);
	});

	test("warns that it cannot see password files", () => {
		expect(map({ environment: { VIRTUAL_HOST: "a.test" } }).warnings).toEqual([problem("htpasswd")]);
	});
});

describe("Traefik", () => {
	const labelsOf = (short: Record<string, string>) =>
		Object.fromEntries(
			Object.entries({ "routers.a.rule": "Host(`a.test`)", "routers.a.entrypoints": "web", ...short }).flatMap(
				([name, value]) => (value === "" ? [] : [[`traefik.http.${name}`, value]]),
			),
		);
	const metaOf = (short: Record<string, string>) => map({ labels: labelsOf(short) }).services.map(({ meta }) => meta);
	const anywhere = { "routers.a.entrypoints": "" };
	const partial = (cause: string) => ({ ...plain, route_use: "m", warning_route: problem(cause) });
	const plain = { route: "http://a.test" };
	const login = { "middlewares.sso.forwardauth.address": "http://sso/check" };
	const uses = (settings: Record<string, string>) => ({
		"routers.a.middlewares": "m@docker",
		...Object.fromEntries(Object.entries(settings).map(([name, value]) => [`middlewares.m.${name}`, value])),
	});

	test.each<[Record<string, string>, object]>([
		[{}, plain],
		[{ ...anywhere, "routers.a.tls.certResolver": "le" }, { route: "a.test" }],
		[anywhere, { ...plain, warning_route: problem("entry point turned on TLS") }],
		[{ ...anywhere, ...uses({ "redirectscheme.scheme": "https" }) }, { route: "a.test" }],
		[
			{
				...anywhere,
				"routers.b.rule": "Host(`a.test`)",
				"routers.b.entrypoints": "web",
				"routers.b.middlewares": "m",
				"middlewares.m.redirectscheme.scheme": "https",
			},
			{ route: "a.test" },
		],
		[
			{ "routers.a.tls": "true" },
			{ route: "a.test", route_problem: problem("its only entry point is for plain HTTP") },
		],
		[{ "routers.a.middleware": "m" }, { ...plain, route_problem: problem("middleware is not known") }],
		[
			{ "router.a.middlewares": "m" },
			{ ...plain, route_problem: problem("traefik.http.router.a.middlewares"), warning_route: problem("not known") },
		],
		[{ "routers.a.priority": "high" }, { ...plain, route_problem: problem("priority is not a number") }],
		[{ "routers.a.middlewares": '"m"' }, { ...plain, route_problem: problem("without quotes") }],
		[{ "routers.a.rule": '"Host(`a.test`)"' }, { route_problem: problem("it is in quotes") }],
		[{ "routers.a.rule": "" }, { route_problem: problem("it has no rule") }],
		[{ "services.s.loadbalancer.colour": "red" }, { ...plain, warning_route: problem("colour is not known") }],
		[{ "services.s.loadbalancer.passhostheader": "True" }, plain],
		[{ "services.s.loadbalancer.passhostheader": "false" }, { ...plain, warning_route: problem("passhostheader") }],
		[{ "services.s.loadbalancer.server.weight": "3" }, { ...plain, route_weight: "3" }],
		[{ "services.s.middlewares": "sso@file" }, { ...plain, route_use: "sso" }],
		[uses({ "retry.attempts": "3" }), { ...plain, warning_route: problem("retry.attempts") }],
		[uses({ "retry.tries": "3" }), partial("retry.tries is not known")],
		[uses({ "addprefix.prefix": "/public" }), { ...plain, route_rewrite: "/public" }],
		[uses({ "ipallowlist.rejectstatuscode": "403" }), partial("incomplete")],
		[uses({ "basicauth.users": "u:x", "basicauth.removeheader": "false" }), { ...plain, route_auth: "m" }],
		[
			uses({
				"forwardauth.address": "http://authelia:9091/api/authz/forward-auth",
				"forwardauth.trustForwardHeader": "true",
				"forwardauth.authResponseHeaders": "Remote-User, Authorization",
			}),
			{
				...plain,
				route_forward_auth: "authelia/api/authz/forward-auth",
				route_forward_auth_headers: "Remote-User,Authorization",
			},
		],
		[uses({ "forwardauth.trustForwardHeader": "true" }), partial("forwardauth")],
		[
			{
				...uses({
					"headers.stsSeconds": "60",
					"headers.stsPreload": "true",
					"headers.frameDeny": "true",
					"headers.contentTypeNosniff": "false",
					"headers.contentSecurityPolicyReportOnly": "default-src 'self'",
				}),
				"routers.a.entrypoints": "websecure",
			},
			{
				route: "a.test",
				route_header_strict_transport_security: "max-age=60; preload",
				route_header_x_frame_options: "DENY",
				route_header_content_security_policy_report_only: "default-src 'self'",
			},
		],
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
			partial("ipstrategy.depth"),
		],
		[uses({ "basicauth.users": "u:$apr1$x" }), { ...plain, route_auth: "m" }],
		[
			uses({ "forwardauth.address": "http://authelia:9091/api/verify" }),
			{ ...plain, route_forward_auth: "authelia/api/verify" },
		],
		[uses({ "buffering.maxRequestBodyBytes": "2000" }), { ...plain, route_body_max: "2000" }],
		[
			uses({ "headers.customRequestHeaders.X-Forwarded-Proto": "https" }),
			{ ...plain, route_request_header_x_forwarded_proto: "https" },
		],
		[uses({ "headers.customRequestHeaders.X-Key": "1" }), partial("may be a secret")],
		[uses({ "headers.contentSecurityPolicy": "x".repeat(513) }), partial("too long for Meta")],
		[uses({ "redirectregex.regex": "/admin/(.*)", "redirectregex.replacement": "/" }), partial("redirectregex")],
		[
			uses({ "redirectregex.regex": "https://(.*)/.well-known/(?:card|cal)dav" }),
			{ ...plain, warning_route: problem("caldav") },
		],
		[
			{
				...uses({ "redirectregex.regex": "^https?://www\\.(.+)", "redirectregex.replacement": "https://$1" }),
				"routers.a.rule": "Host(`a.test`) || Host(`www.a.test`)",
			},
			{ ...plain, route_2: "http://www.a.test", route_2_redirect: "https://a.test" },
		],
		[{ "routers.a.middlewares": "default@file" }, { ...plain, route_use: "traefik-default" }],
		[{ "routers.a.rule": "HostRegexp(`{name:[a-z0-9-]+}.a.test`)" }, { route: "http://*.a.test" }],
		[{ "routers.a.rule": "Host(`a.test`) || PathPrefix(`/api`)" }, { ...plain, warning_route: problem("no Host") }],
		[{ "routers.a.rule": "Host(`a.test`) && Path(`/Up`)" }, { route: "http://a.test/Up", route_exact: "/Up" }],
		[{ "routers.a.rule": "Host(`a.test`) && Path(`/`)" }, { ...plain, route_exact: "/" }],
		[
			{ "routers.a.rule": "Host(`a.test`) && Path(`/`) && PathPrefix(`/x`)" },
			{ route: "http://a.test/x", route_problem: problem("two paths") },
		],
		[{ "routers.a.entrypoints": "web,websecure" }, { route: "a.test", warning_route: problem("redirected") }],
		[{ "routers.a.entrypoints": "web,websecure", ...uses({ "redirectscheme.scheme": "https" }) }, { route: "a.test" }],
		[
			{ "routers.a.rule": "Host(`a.test`) && (Path(`/a`) || PathPrefix(`/a/`))" },
			{ route: "http://a.test/a/", warning_route: problem("Path /a is left out") },
		],
		[
			{
				...uses({
					"redirectregex.regex": "https://(.*)/.well-known/(?:card|cal)dav",
					"redirectregex.replacement": "https://$1/remote.php/dav",
				}),
				"routers.a.entrypoints": "websecure",
				"routers.a.middlewares": "lan@file,m",
			},
			{
				route: "a.test",
				route_use: "lan",
				route_2: "a.test/.well-known/caldav,a.test/.well-known/carddav",
				route_2_use: "lan",
				route_2_redirect: "/remote.php/dav",
			},
		],
		[
			{ ...login, ...uses({ "stripprefix.prefixes": "/x/,/y" }), "routers.a.middlewares": "m,sso" },
			{ ...plain, route_strip: "/x,/y", route_forward_auth: "sso/check without /x,/y" },
		],
		[
			{ ...login, ...uses({ "stripprefix.prefixes": "/x" }), "routers.a.middlewares": "sso,m" },
			{ ...plain, route_strip: "/x", route_forward_auth: "sso/check" },
		],
		[
			{ ...login, ...uses({ "addprefix.prefix": "/x" }), "routers.a.middlewares": "m,sso" },
			expect.objectContaining({ route_problem: problem("after addPrefix") }),
		],
		[
			uses({ "ratelimit.average": "100", "ratelimit.period": "1m", "ratelimit.burst": "50" }),
			{ ...plain, route_limit: "50/30s", warning_route: problem("burst") },
		],
		[
			uses({ "ratelimit.average": "100" }),
			{ ...plain, route_limit: "100/1s", warning_route: problem("default burst is 1") },
		],
		[
			uses({ "ratelimit.average": "100", "ratelimit.burst": "50" }),
			{ ...plain, route_limit: "50/1s", warning_route: problem("burst") },
		],
		[
			uses({ "ratelimit.average": "100", "ratelimit.burst": "49" }),
			{ ...plain, route_limit: "100/1s", warning_route: problem("burst") },
		],
		[
			uses({ "headers.customresponseheaders.X-Frame-Options": "DENY" }),
			{ ...plain, route_header_x_frame_options: "DENY" },
		],
		[uses({ "chain.middlewares": "sso@file,cors@file" }), { ...plain, route_use: "sso,cors" }],
		[uses({ "chain.middlewares": "sso@file,m" }), { ...plain, route_problem: problem("contains itself") }],
		[
			{ ...uses({ compress: "true" }), "routers.a.middlewares": "m@file" },
			{ ...plain, route_use: "m" },
		],
		[
			{ ...uses({ "stripprefix.prefixes": "/x" }), "routers.a.rule": "Host(`a.test`) && PathPrefix(`/x`)" },
			{ route: "http://a.test/x", route_rewrite: "/" },
		],
		[uses({ "stripprefix.prefixes": "/x" }), { ...plain, route_strip: "/x" }],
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
		[
			{ ...anywhere, "routers.a.tls.options": "mtls@file" },
			{ route: "a.test", route_use: "tls-mtls" },
		],
		[{ "routers.a.service": "api@file" }, { ...plain, route_problem: problem("api@file") }],
	])("%j", (short, meta) => {
		expect(metaOf(short)).toEqual([meta]);
	});

	const strict = (rule: string, priority = "") => ({
		"routers.b.rule": rule,
		"routers.b.middlewares": "sso@file",
		"routers.b.entrypoints": "web",
		"routers.b.priority": priority,
	});

	test.each<[string, string, object]>([
		["PathRegexp(`^/admin`)", "", { route_except: "/admin" }],
		["PathRegexp(`^/ab?`)", "", { route_except: "/a" }],
		["PathRegexp(`^/a|b`)", "", { route_problem: problem("PathRegexp is not supported") }],
		["Host(`a.test`) && Method(`POST`)", "", { route_problem: problem("Method is not supported") }],
		["Host(`a.test`) && Method(`POST`)", "1", {}],
		["Host(`b.test`) && Method(`POST`)", "", {}],
		["HostRegexp(`^.+\\.test$`)", "", { route_problem: problem("HostRegexp") }],
		["HostRegexp(`^.+\\.example$`)", "", {}],
		["HostRegexp(`^a\\.test$|x\\.example$`)", "", { route_problem: problem("HostRegexp") }],
		["Host(`*.test`)", "", { route_problem: problem("router b may reject or redirect") }],
		["Host(`a.test`) && PathPrefix(`/admin`)", "", { route_except: "/admin" }],
		["Host(`a.test`) && PathPrefix(`/admin/`)", "", {}],
		["Host(`a.test`) && PathPrefix(`/a$b`)", "", { route_except: "/a" }],
	])("an open router does not serve what %s protects (priority %j)", (rule, priority, wanted) => {
		const [{ route, route_except, route_problem } = {}] = metaOf(strict(rule, priority));
		expect({ route, route_except, route_problem }).toEqual({ ...plain, ...wanted });
	});

	test.each([
		["Host(`a.test`) || Host(`b.test`) || Host(`c.test`)", "", false],
		["Host(`a.test`)", "100", false],
		["Host(`a.test`)", "", true],
	])("%s with the priority %j leaves /api to a longer path: %s", (rule, priority, isLeft) => {
		const [meta = {}] = metaOf({ ...strict(rule, priority), "routers.a.rule": "Host(`a.test`) && PathPrefix(`/api`)" });
		expect(Object.values(meta).includes("http://a.test/api")).toBe(isLeft);
		expect(meta["warning_route"]).toEqual(isLeft ? undefined : problem("b has a higher priority"));
	});

	test("a protected path stays protected below an open router with a higher priority", () => {
		const [meta] = metaOf({ ...strict("Host(`a.test`) && PathPrefix(`/admin`)"), "routers.a.priority": "100" });
		expect(meta).toEqual({ ...plain, route_2: "http://a.test/admin", route_2_use: "sso" });
	});

	test.each([
		["^x\\.test$", true],
		["\\.example$", false],
	])("a router for the hosts %s closes the route of a wildcard: %s", (pattern, isClosed) => {
		const [meta = {}] = metaOf({ ...strict(`HostRegexp(\`${pattern}\`)`), "routers.a.rule": "Host(`*.test`)" });
		expect("route_problem" in meta).toBe(isClosed);
	});

	test("the stricter of two routers with one address serves it", () => {
		const [meta] = metaOf(strict("Host(`a.test`)", "1"));
		expect(meta).toEqual({ ...plain, route_use: "sso", warning_route: problem("b has a protection that a lacks") });
	});

	test("a router that cannot be translated does not close the address of a stricter one", () => {
		const [meta] = metaOf({
			...strict("Host(`a.test`)"),
			"routers.a.rule": "Host(`a.test`) && ClientIP(`10.0.0.0/8`)",
		});
		expect(meta).toEqual({ ...plain, route_use: "sso", warning_route: problem("ClientIP is not supported") });
	});

	test("other routers than those of HTTP are reported", () => {
		const tcp = { "traefik.tcp.routers.ssh.rule": "HostSNI(`*`)" };
		const metas = (labels: Record<string, string>) => map({ labels }).services.map(({ meta }) => meta);
		expect(metas({ ...labelsOf({}), ...tcp })).toEqual([{ ...plain, warning_route: problem("TCP routers") }]);
		expect(metas(tcp)).toEqual([{ route_problem: problem("TCP routers") }]);
		expect(metas({ "traefik.enable": "true" })).toEqual([{ route_problem: problem("default rule") }]);
		expect(metas({ "traefik.enable": "true", "traefik.http.middlewares.m.compress": "true" })).toEqual([]);
		expect(metas({ "traefik.enable": "yes" })).toEqual([{ route_problem: problem("traefik.enable") }]);
	});

	test("the routers of Traefik itself are left out, unless it runs behind the balancer", () => {
		const leftOut = { services: [], warnings: [problem("belongs to Traefik itself")] };
		expect(map({ labels: labelsOf({ "routers.a.service": "api@internal" }) })).toEqual(leftOut);

		const traefik = { image: "traefik:v3", labels: labelsOf({ "services.s.loadbalancer.server.port": "8080" }) };
		expect(map({ ...traefik, published: { "80/tcp": ["0.0.0.0:80"] } })).toEqual(leftOut);
		expect(map(traefik).services).toHaveLength(1);
	});

	test("secrets reach neither Meta nor the log", () => {
		const labels = labelsOf({
			"routers.a.middlewares": "m,n,o,p",
			"middlewares.m.basicauth.users": "ada:secret",
			"middlewares.n.basicauth.users:ada:secret": "x",
			"middlewares.o.forwardauth.address": "https://ada:secret@login",
			"middlewares.p.ratelimit.redis.password": "secret",
			"services.s.loadbalancer.healthcheck.path": "/",
			"services.s.loadbalancer.healthcheck.headers.Authorization": "secret",
		});
		const result = map({ labels });
		expect(result.services[0]?.meta).toMatchObject({ route_auth: "m", route_use: "n,o" });
		expect(JSON.stringify(result)).not.toMatch(/secret\b/);
	});

	const check = { HTTP: "http://172.17.0.2:80/up", Interval: "30s", Timeout: "5s" };
	test.each<[Record<string, string>, object | string]>([
		[{}, check],
		[
			{ interval: "2", timeout: "1s", method: "head", hostname: "a.test", port: "81", scheme: "https", status: "204" },
			{
				HTTP: "https://172.17.0.2:81/up",
				Method: "HEAD",
				Header: { Host: ["a.test"] },
				TLSSkipVerify: true,
				Interval: "2s",
				Timeout: "1s",
			},
		],
		[{ mode: "grpc" }, { GRPC: "172.17.0.2:80", Interval: "30s", Timeout: "5s" }],
		[{ status: "401" }, "its status"],
		[{ followRedirects: "false" }, "redirects"],
		[{ interval: "often" }, "interval"],
	])("the health check %j", (more, wanted) => {
		const short = Object.entries({ path: "/up", ...more }).map(([key, value]) => [
			`services.s.loadbalancer.healthcheck.${key}`,
			value,
		]);
		const [service] = map({ labels: labelsOf(Object.fromEntries(short)) }).services;
		expect([service?.check, service?.meta["warning_route"]]).toEqual(
			typeof wanted === "string" ? [undefined, problem(wanted)] : [wanted, undefined],
		);
	});

	test("the container's own check replaces that of Traefik", () => {
		const labels = labelsOf({ "services.s.loadbalancer.healthcheck.path": "/up" });
		const [service] = map({ labels, environment: { SERVICE_CHECK_TCP: "true" } }).services;
		expect(service?.check).toEqual({ TCP: "172.17.0.2:80", Interval: "10s" });
		expect(service?.meta["warning_route"]).toEqual(problem("its own SERVICE_CHECK"));
	});

	test.each<[string, Partial<MappingOptions>, string, string | undefined]>([
		["shop_proxy", {}, "10.2.0.2", undefined],
		["proxy", {}, "10.2.0.2", undefined],
		["other", {}, "10.1.0.2", problem("traefik.docker.network")],
		["proxy", { network: "lan" }, "10.1.0.2", undefined],
		["proxy", { internal: false, ip: "192.0.2.1" }, "192.0.2.1", undefined],
	])("traefik.docker.network=%s with %j", (network, options, address, warning) => {
		const draft = {
			networkMode: "lan",
			addresses: { lan: "10.1.0.2", shop_proxy: "10.2.0.2" },
			published: { "80/tcp": ["0.0.0.0:8001"] },
			labels: { ...labelsOf({}), "traefik.docker.network": network, "com.docker.compose.project": "shop" },
		};
		const [service] = map(draft, "traefik", options).services;
		expect([service?.address, service?.meta["warning_route"]]).toEqual([address, warning]);
	});

	test.each<[string, Record<string, string>, object]>([
		["{{ normalize .Name }}", { "traefik.enable": "true" }, { route: "http://web-shop.test" }],
		[
			'{{ index .Labels "x" | default .ContainerName }}',
			{ "traefik.http.routers.a.tls": "true" },
			{ route: "web.test" },
		],
		["{{ .Image }}", { "traefik.enable": "true" }, { route_problem: problem("DEFAULT_RULE") }],
		["{{ .Image }}", labelsOf({}), plain],
	])("the default rule with %s", (name, own, meta) => {
		const labels = { ...own, "com.docker.compose.project": "shop", "com.docker.compose.service": "web" };
		const traefik = parseTraefikSettings({ DISCO_TRAEFIK_DEFAULT_RULE: `Host("${name}.test")` });
		expect(map({ labels }, "traefik", { traefik }).services).toMatchObject([{ meta }]);
	});

	test("variables define additional entry points and forward auth services", () => {
		const traefik = parseTraefikSettings({
			DISCO_TRAEFIK_ENTRY_POINTS: "Public=websecure",
			DISCO_TRAEFIK_LOGINS: "sso=web:4181",
		});
		const { services } = map({ labels: labelsOf({ "routers.a.entrypoints": "public" }) }, "traefik", { traefik });
		expect(services.map(({ name, meta }) => [name, meta]).sort()).toEqual([
			["foobar", { route: "a.test" }],
			["sso", {}],
		]);
		expect(() => parseTraefikSettings({ DISCO_TRAEFIK_LOGINS: "web" })).toThrow("SERVICE=CONTAINER:PORT");
	});

	test.each<[Record<string, string>, object]>([
		[{ "routers.a.rule": "HostRegexp(`{name:[a-z0-9-]+}.a.test`)" }, { route_problem: problem("Traefik 2 syntax") }],
		[{ "routers.a.rule": "Host(`a.test`, `b.test`)" }, { route_problem: problem("Traefik 2 syntax") }],
		[{ "routers.a.rule": "Host(`a.test`) || HostRegexp(`{name:.+}.a.test`)" }, plain],
		[
			{ "routers.a.rule": "Host(`a.test`, `b.test`)", "routers.a.rulesyntax": "v2" },
			{ route: "http://a.test,http://b.test" },
		],
	])("serves only what Traefik 3 served of %j", (short, meta) => {
		const traefik = parseTraefikSettings({ DISCO_TRAEFIK_RULE_SYNTAX: "v3" });
		expect(map({ labels: labelsOf(short) }, "traefik", { traefik }).services.map((each) => each.meta)).toEqual([meta]);
	});

	test.each(["{", "[]", '{"web":"a"}', '{"web":{"a":1}}'])("refuses DISCO_TRAEFIK_ROUTERS=%s", (text) => {
		expect(() => parseTraefikSettings({ DISCO_TRAEFIK_ROUTERS: text })).toThrow("copy it again");
	});

	test("too many routers are a problem", () => {
		const rules = Array.from({ length: 100 }, (_, at) => [`routers.r${at}.rule`, `Host(\`${at}.test\`)`]);
		expect(metaOf(Object.fromEntries(rules))).toEqual([{ route_problem: problem("more than 100 Traefik routers") }]);
	});

	test("uses the port of the service, or else the lowest one, and obeys traefik.enable", () => {
		const ports = (labels: Record<string, string>) =>
			map({ exposed: ["82/tcp", "81/tcp"], labels }).services.map(({ port }) => port);
		expect(ports(labelsOf({}))).toEqual([81]);
		expect(ports(labelsOf({ "services.s.loadbalancer.server.port": "5000" }))).toEqual([5000]);
		expect(ports({ ...labelsOf({}), "traefik.enable": "false" })).toEqual([]);
	});

	test("adds the container's own options to each router", () => {
		const labels = labelsOf({
			"routers.b.rule": "Host(`b.test`)",
			"routers.b.middlewares": "sso",
			"routers.b.entrypoints": "web",
		});
		const { services } = map({ labels, environment: { SERVICE_ROUTE_USE: "cors" } });
		expect(services[0]?.meta).toEqual({
			...plain,
			route_use: "cors",
			route_2: "http://b.test",
			route_2_use: "sso,cors",
		});
	});
});
