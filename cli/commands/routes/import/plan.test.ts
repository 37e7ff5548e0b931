import { inspect } from "node:util";
import { expect, test } from "vitest";
import { parseContainer } from "../../../../registrator/docker/container.ts";
import { parseTraefikSettings } from "../../../../registrator/importers/index.ts";
import { servicesFromContainer } from "../../../../registrator/mapping/services-from-container.ts";
import { type ContainerDraft, inspectResponse } from "../../../../registrator/testing/containers.ts";
import { plainMapping } from "../../../../registrator/testing/mapping.ts";
import { planKeyChanges } from "./keys.ts";
import { planImport } from "./plan.ts";
import { parseTraefikSetup } from "./setup.ts";

const user = "ada:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=";
const says = (text: string) => expect.stringContaining(text);

async function plan(...texts: readonly (string | Buffer)[]) {
	const files = texts.map((text, at) => ({ name: `file ${at + 1}`, bytes: Buffer.from(text) }));
	return planImport(parseTraefikSetup(files, { LAN: "10.0.0.0/8" }), async () =>
		Buffer.from(`${user}\r\nbob:plain\r\n`),
	);
}

async function sets(...texts: readonly (string | Buffer)[]) {
	return Object.fromEntries([...(await plan(...texts)).sets].map(([name, { options }]) => [name, options]));
}

function inspection(...drafts: readonly (ContainerDraft & { readonly command?: readonly string[] })[]): string {
	return JSON.stringify(
		drafts.map((draft, at) => {
			const response = inspectResponse(draft) as { Config: object };
			return { ...response, Id: `id${at}`, Config: { ...response.Config, Cmd: draft.command } };
		}),
	);
}

const lan = "http:\n  middlewares:\n    Lan:\n      ipAllowList:\n        sourceRange:\n          - 10.0.0.0/8\n";

test.each([
	["CRLF and a mark", `\ufeff${lan.replaceAll("\n", "\r\n")}`],
	["UTF-16", Buffer.from(`\ufeff${lan}`, "utf16le")],
	["other letter case", lan.replace("http", "HTTP").replace("ipAllowList", "ipwhitelist")],
	["empty sections", `---\n${lan}  routers:\ntcp: {}\n---\n`],
	["a template", lan.replace("10.0.0.0/8", '{{ range split (env "LAN") "," }}{{ . | quote }}{{ end }}')],
	["TOML", '# home\n[http.middlewares.Lan.ipAllowList]\nsourceRange = ["10.0.0.0/8"]'],
])("reads a file with %s", async (_, text) => {
	expect(await sets(text)).toEqual({ Lan: { allow: "10.0.0.0/8" } });
});

test.each([
	["", "file 2: it is empty"],
	["http: [", "file 2, line 1"],
	["[http]\nx = ", "file 2, line 2"],
	["http: { middleware: {} }", "http.middleware is not a section"],
	["http: { routers: [a] }", "must be a map"],
	["http: { routers: { a: { rule: a, Rule: b } } }", "rule is set twice"],
	["http: { middlewares: { Lan: { compress: {} } } }", "different settings in an earlier file"],
	['http: {{ env "DOMAIN" }}', "reads DOMAIN"],
	["services: { web: { image: web } }", "docker inspect"],
	["http:\u00a0{}", "non-breaking space"],
	["[frontends]", "Traefik 1"],
])("refuses %j", async (text, message) => {
	await expect(plan(lan, text)).rejects.toThrow(message);
});

test.each<[string, object]>([
	["compress: {}", { compress: "true" }],
	["chain: { middlewares: [a@docker, default] }", { use: "a,traefik-default" }],
	[
		'headers: { customRequestHeaders: { X-A: 1.10, X-B: , X-C: "a\\nallow=lan" } }',
		{ request_header_x_a: "1.10", request_header_x_b: "", request_header_x_c: "a allow=lan" },
	],
	["plugin: { bouncer: {} }", { problem: says("plugins") }],
	["ipAllowList: {}", { problem: says("empty") }],
	["ipAllowList: { sourceRange: [] }", { problem: says("empty") }],
	["ipAllowList: { sourceRange: [10.0.0.300] }", { problem: says("10.0.0.300") }],
	["ipAllowList: { sourceRanges: [10.0.0.0/8] }", { problem: says("not known") }],
	["addPrefix: { prefix: /public }", { problem: says("addprefix") }],
])("the middleware %s", async (text, m) => {
	expect(await sets(`http: { middlewares: { m: { ${text} } } }`)).toEqual({ m });
});

test.each<[string, object]>([
	["entryPoints: { web: { http: { middlewares: [a@file] } }, vpn: { http: { middlewares: [b] } } }", { use: "a" }],
	["entryPoints: { vpn: { address: ':444', asDefault: true } }", { problem: says("may be private") }],
	["entryPoints: { https: { middlewares: [a] } }", { problem: says("not known") }],
	["providers: { docker: { constraints: 'Label(`a`,`b`)' } }", { problem: says("constraints") }],
	["tls: { options: { default: { clientAuth: { caFiles: [ca.pem] } } } }", { problem: says("client certificates") }],
	["tls: { options: { default: { minVersion: VersionTLS12, sniStrict: true } } }", {}],
	[
		"http: { routers: { a: { rule: 'HostRegexp(`.+`)', middlewares: [m] } }, middlewares: { m: { redirectScheme: { scheme: https } } } }",
		{ https_only: "true" },
	],
])("%s applies to all routes", async (text, options) => {
	const result = await plan(text);
	expect(result.defaults.map((name) => result.sets.get(name)?.options)).toEqual([options]);
});

test("reads the options, labels and users of Traefik's container, and repeats no secret", async () => {
	const acme = ["email=me@example.com", "dnsChallenge.provider=cloudflare", "eab.kid=7", "eab.hmacEncoded=hidden"];
	const entry = [
		"address=:443",
		"http3",
		"http.tls.domains[0].sans=*.example.com",
		"forwardedHeaders.trustedIPs=10.0.0.1",
	];
	const result = await plan(
		inspection({
			image: "traefik:v3",
			published: { "443/tcp": ["100.64.0.1:443"] },
			environment: { CF_DNS_API_TOKEN: "hidden" },
			labels: { "traefik.http.middlewares.Staff.basicauth.usersFile": "/users" },
			command: [
				...acme.map((each) => `--certificatesResolvers.le.acme.${each}`),
				...entry.map((each) => `--entrypoints.https.${each}`),
			],
		}),
	);

	expect(result.variables).toEqual([
		"DISCO_TRAEFIK_RULE_SYNTAX=v3",
		"DISCO_BALANCER_BIND=100.64.0.1",
		"DISCO_ACME_EMAIL=me@example.com",
		"DISCO_ACME_EAB_KID=7",
		"DISCO_DNS_PROVIDER=cloudflare",
		"DISCO_ACME_WILDCARDS=example.com",
		"DISCO_TRUSTED_PROXIES=10.0.0.1",
		"DISCO_HTTP3=true",
		"DISCO_TLS_CIPHERS=ecdhe",
	]);
	expect(result.users.get("Staff")?.text).toBe(`${user}\n`);
	expect(result.leftOut).toContainEqual(says("users of Staff: line 2"));
	expect(result.leftOut).toContainEqual(says("applies allow lists and rate limits to the address in X-Forwarded-For"));
	expect(result.leftOut.join()).not.toMatch(/hidden|plain/);
});

test("a router of Traefik's own container still guards another container", async () => {
	const router = { rule: "Host(`a.test`) && PathPrefix(`/admin`)", service: "shop", middlewares: "Lan@file" };
	const labels = Object.fromEntries(
		Object.entries(router).map(([key, value]) => [`traefik.http.routers.a.${key}`, value]),
	);
	const { services } = await plan(lan, inspection({ image: "traefik", labels }));
	expect(services).toMatchObject([{ meta: { translated_routers_1: says("!a.test/admin") } }]);
});

test("prints what the registrator must know", async () => {
	const { variables } = await plan(
		"entryPoints: { public: { address: ':443' }, vpn: { address: '10.0.0.1:443' } }\nproviders: { docker: { defaultRule: 'Host(`{{ .Name }}`)' } }",
		"http: { middlewares: { sso: { forwardAuth: { address: 'http://sso:4181' } } } }",
		inspection({ labels: { "com.docker.compose.service": "sso" } }),
	);
	expect(variables).toEqual([
		"DISCO_LABELS=traefik",
		"DISCO_TRAEFIK_DEFAULT_RULE=Host(`{{ .Name }}`)",
		"DISCO_TRAEFIK_ENTRY_POINTS=public=websecure",
		"DISCO_TRAEFIK_LOGINS=sso=web:4181",
		"DISCO_TLS_CIPHERS=ecdhe",
	]);
});

const [gcm, chacha] = ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305"];

test.each<[string[][], string, string[]]>([
	[[[gcm, "TLS_RSA_WITH_AES_128_GCM_SHA256"], []], "ECDHE-ECDSA-AES128-GCM-SHA256,ECDHE-RSA-AES128-GCM-SHA256", []],
	[[[gcm, chacha], [chacha]], "ECDHE-ECDSA-CHACHA20-POLY1305,ECDHE-RSA-CHACHA20-POLY1305", []],
	[[["TLS_AES_128_GCM_SHA256"], []], "ecdhe", ["tls-0"]],
	[[[gcm], [chacha]], "ecdhe", ["tls-0", "tls-1"]],
])("the lists of ciphers %j become one, or close their routes", async (lists, ciphers, closed) => {
	const options = Object.fromEntries(lists.map((cipherSuites, at) => [at, { cipherSuites }]));
	const result = await plan(JSON.stringify({ tls: { options } }));
	expect([result.variables, result.leftOut]).toEqual([[`DISCO_TLS_CIPHERS=${ciphers}`], []]);
	expect([...result.sets].flatMap(([name, set]) => ("problem" in set.options ? name : []))).toEqual(closed);
});

test("a name with two meanings closes its routes", async () => {
	const labels = { "traefik.http.middlewares.Lan.compress": "true" };
	expect(await sets(lan, inspection({ labels }))).toEqual({ Lan: { problem: says("second middleware") } });
});

const ownRouter = { "traefik.http.routers.own.rule": "Host(`a.test`)" };
const ownService = { "traefik.enable": "true", "traefik.http.services.shop.loadbalancer.server.port": "81" };

test.each<[string, Record<string, string>, object]>([
	["url", {}, { 8080: "a.test Lan" }],
	["url", { "traefik.enable": "false", ...ownRouter }, { 8080: "a.test Lan" }],
	[
		"url",
		{ ...ownService, "traefik.http.routers.b.rule": "Host(`b.test`)" },
		{ 81: "http://b.test", 8080: "a.test Lan" },
	],
	["shop@docker", ownService, { 81: "a.test Lan" }],
	["web@docker", {}, { 80: "a.test Lan" }],
	["other@docker", ownService, {}],
])("the registrator serves a router of a file that leads to %s with the labels %j", async (service, labels, wanted) => {
	const routers = { a: { rule: "Host(`a.test`)", tls: {}, service, middlewares: ["Lan"] } };
	const http = { routers, services: { url: { loadBalancer: { servers: [{ url: "http://web:8080" }] } } } };
	const { variables } = await plan(lan, "providers: { docker: {} }", JSON.stringify({ http }), inspection({ labels }));
	const traefik = parseTraefikSettings(Object.fromEntries(variables.map((line) => line.split(/=(.*)/s))));
	const options = { ...plainMapping, internal: true, explicit: true, dialects: ["traefik"], traefik } as const;
	const { services } = servicesFromContainer(parseContainer(inspectResponse({ labels })), undefined, "", options);
	const routes = services.flatMap(({ port, meta }) =>
		meta["route"] ? [[port, [meta["route"], meta["route_use"], meta["route_problem"]].join(" ").trim()]] : [],
	);
	expect(Object.fromEntries(routes)).toEqual(wanted);
});

test("a router stays closed if the registrator would also serve labels that Traefik has not read", async () => {
	const http = { routers: { a: { rule: "Host(`b.test`)", service: "web@docker" } } };
	const result = await plan(
		"providers: { file: {} }\nlog: {}",
		JSON.stringify({ http }),
		inspection({ labels: ownRouter }),
	);
	expect([result.variables, result.leftOut]).toEqual([["DISCO_TLS_CIPHERS=ecdhe"], [says("it is a container")]]);
});

test.each([
	["traefik:v3.1", "log: {}", undefined],
	["traefik:v3.1", "log: {}\ncore: { defaultRuleSyntax: v2 }", "http://*.a.test"],
	["traefik:v2.11", "log: {}", "http://*.a.test"],
])("a pattern of Traefik 2 with %s and %j", async (image, settings, route) => {
	const routers = { a: { rule: "HostRegexp(`{name}.a.test`)", service: "a" } };
	const http = { routers, services: { a: { loadBalancer: { servers: [{ url: "http://10.0.0.1" }] } } } };
	const { services, variables } = await plan(JSON.stringify({ http }), settings, inspection({ image }));
	expect(services[0]?.meta["route"]).toBe(route);
	expect(variables.includes("DISCO_TRAEFIK_RULE_SYNTAX=v3")).toBe(route === undefined);
});

test.each<[string, string, object]>([
	[
		"https://10.0.0.1/x",
		"serversTransport: { insecureSkipVerify: true }",
		{ urls: ["https://10.0.0.1"], meta: { route: "a.test" } },
	],
	["https://10.0.0.1", "log: {}", { meta: { route_problem: says("verifies its certificate") } }],
	[
		"http://web:80",
		inspection({ labels: ownRouter }),
		{ urls: [], meta: { route_problem: says("the container web") } },
	],
])("a router to %s", async (url, other, wanted) => {
	const routers = { a: { rule: "Host(`a.test`)", tls: {}, service: "a", middlewares: ["lan"] } };
	const http = { routers, services: { a: { loadBalancer: { servers: [{ url }] } } } };
	expect((await plan(JSON.stringify({ http }), other)).services).toMatchObject([wanted]);
});

test("keeps the user's default options, and a set that replaces a plug-in", async () => {
	const result = await plan("log: {}", "http: { middlewares: { m: { plugin: { x: {} } } } }");
	const own = { text: "use=home\nallow=lan\n", flags: 0, index: 1 };
	const { operations } = planKeyChanges(
		result,
		new Map(["default", "m"].map((name) => [`disco/routes/options/${name}`, own])),
		false,
	);
	expect(operations.map(({ value }) => value)).toEqual(["use=home,traefik-entry-points\nallow=lan\n", ""]);
});

test("does not repeat a forward auth address that it rejects", async () => {
	const login = (query: string) =>
		`http: { middlewares: { login: { forwardAuth: { address: "http://auth:9000/check?${query}" } } } }`;

	const rejected = await plan(login("groups=a,b&key=hidden"));
	expect(rejected.sets.get("login")?.options).toEqual({ problem: says("forward_auth: invalid value; expected") });
	expect(inspect(rejected, { depth: null })).not.toContain("hidden");

	expect(await sets(login("key=kept"))).toMatchObject({ login: { forward_auth: "auth/check?key=kept" } });
});

test.each([
	[{ servers: [{ url: "http://ada:secret@10.0.0.1" }] }, "not of the form"],
	[{ servers: [{ url: "http://a,b" }] }, "no valid host name"],
	[{ servers: [{ url: "http://10.0.0.1" }, { url: "https://10.0.0.2" }] }, "different schemes"],
])("the service %j gets no requests", async (loadBalancer, reason) => {
	const routers = { a: { rule: "Host(`a.example.com`)", service: "a" } };
	const planned = await plan(JSON.stringify({ http: { routers, services: { a: { loadBalancer } } } }));
	expect(inspect(planned, { depth: null, maxStringLength: null })).toContain(reason);
});

test("a minimum of TLS 1.3 is not dropped silently", async () => {
	const planned = await plan("tls: { options: { default: { minVersion: VersionTLS13 } } }");
	expect(inspect(planned, { depth: null })).toContain("also accepts TLS 1.2");
});

test("an import has a limited number of routers", async () => {
	const routers = Object.fromEntries(Array.from({ length: 1_001 }, (_, at) => [`r${at}`, { service: "a" }]));
	await expect(plan(JSON.stringify({ http: { routers } }))).rejects.toThrow(/at most \d+ routers/);
});
