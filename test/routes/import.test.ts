import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parseContainer } from "../../registrator/docker/container.ts";
import { servicesFromContainer } from "../../registrator/mapping/services-from-container.ts";
import { inspectResponse } from "../../registrator/testing/containers.ts";
import { plainMapping } from "../../registrator/testing/mapping.ts";
import { start, startAgent, type TestAgent } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { haproxyPrograms } from "../support/balancer.ts";
import {
	type Application,
	newDir,
	register,
	startApplication,
	startBalancer,
	type TestBalancer,
	writeCertificate,
} from "./support.ts";

const host = newHost();
const dir = newDir();
const files = join(dir.path, "traefik");
const { ca } = writeCertificate(join(dir.path, "certs"), ["*.example.com"]);
let agent: TestAgent;
let application: Application;

const settings = `
[entryPoints.web.http.redirections.entryPoint]
to = "websecure"
[entryPoints.websecure.http]
middlewares = ["hardened@file"]
tls = {}
[providers.docker]
exposedByDefault = false
`;

const dynamic = (url: string) => `
http:
  middlewares:
    hardened: { headers: { frameDeny: true, customRequestHeaders: { X-Key: "%[src] 'hidden'" } } }
    nobody: { ipAllowList: { sourceRange: [192.0.2.0/24] } }
    bouncer: { plugin: { crowdsec: { key: hidden } } }
    short: { stripPrefix: { prefixes: [/v1] } }
    slow: { rateLimit: { average: 1, period: 1h } }
    fast: { rateLimit: { average: 1000 } }
    login: { forwardAuth: { address: "http://login/check", authRequestHeaders: [Cookie] } }
    cors: { headers: { accessControlAllowOriginList: ["https://a.test"], accessControlAllowMethods: [GET] } }
    moved: { redirectRegex: { regex: "^https://old.example.com/(.*)", replacement: "https://nas.example.com/$1" } }
    staff:
      basicAuth:
        removeHeader: true
        users:
          - ada:$apr1$Zx/9.abc$5WKBhSVfpxi/l6c9XA9a9/
          - bob:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=
          - eve:$6$saltsalt$TVLlQcbpFVof5W3Yz4DTP6gRstiNuHwwTt6GLc1E5n0U0aDehy0S5knV8wiOQSpT0Y77vwPZN.Pq.H91p5hVO1
  routers:
    nas: { rule: Host("nas.example.com"), service: nas, middlewares: [short, cors] }
    old: { rule: Host("old.example.com"), service: noop@internal, middlewares: [moved], tls: {} }
    admin: { rule: Host("blog.example.com") && PathPrefix("/admin"), service: blog@docker, middlewares: [nobody] }
  services:
    nas: { loadBalancer: { servers: [{ url: "${url}" }] } }
`;

async function run(...args: readonly string[]) {
	const command = start(["routes", "import", "traefik", `-http-addr=${agent.httpAddress}`, ...args]);
	return { code: await command.ended, text: command.output() };
}

function write(name: string, text: string): string {
	writeFileSync(join(dir.path, name), text);
	return join(dir.path, name);
}

const storedSets = async () => (await agent.client.kv.list("disco/routes/options/")).value;

beforeAll(async () => {
	agent = await startAgent(host);
	application = await startApplication(host, "app");
	mkdirSync(join(files, "dynamic"), { recursive: true });
	write("traefik/traefik.toml", settings);
	write("traefik/dynamic/home.yml", dynamic(`http://${host}:${application.Port}`));

	const sites = {
		blog: "",
		unlisted: "",
		staff: "staff@file",
		shop: "bouncer@file",
		api: "slow@file,fast@file",
		login: "login@file",
	};

	for (const [name, middlewares] of Object.entries(sites)) {
		const labels = {
			...(name !== "unlisted" && { "traefik.enable": "true" }),
			[`traefik.http.routers.${name}.rule`]: `Host(\`${name}.example.com\`)`,
			[`traefik.http.routers.${name}.middlewares`]: middlewares,
		};
		const options = { ...plainMapping, internal: true, dialects: ["traefik"] } as const;
		const [service] = servicesFromContainer(
			parseContainer(inspectResponse({ labels })),
			undefined,
			"",
			options,
		).services;
		await register(agent.client, name, application, service?.meta ?? {});
	}

	await register(agent.client, "notes", application, {
		route: "notes.example.com/notes/up",
		route_exact: "/notes/up",
		route_forward_auth: "login/check without /notes",
	});
});
afterAll(async () => {
	await Promise.all([agent?.kill("SIGKILL"), application?.close()]);
	dir.remove();
});

test("-dry and a wrong file change nothing, and neither does a second import", async () => {
	const { text } = await run("-dry", files);
	expect(text).toMatch(/Would import:.*route old.example.com.*set bouncer: .*router admin: .*DISCO_LABELS=traefik/s);
	expect(text).not.toMatch(/hidden|apr1/);
	expect((await run(files, write("wrong.yml", "http: ["))).code).toBe(1);
	expect(await storedSets()).toEqual([]);
	expect(await run(files)).toMatchObject({ code: 0 });
	const first = await storedSets();
	expect(await run(files)).toMatchObject({ code: 0 });
	expect(await storedSets()).toEqual(first);
});

describe.each(haproxyPrograms())("with %s", (program) => {
	let balancer: TestBalancer;
	beforeAll(async () => {
		const args = [`-program=${program}`, `-certificates=${join(dir.path, "certs")}`];
		balancer = await startBalancer({
			host,
			agent: agent.httpAddress,
			dataDir: join(dir.path, "data"),
			ca,
			args,
		});
	});
	afterAll(() => balancer?.stop());

	test("the entry points apply to containers", async () => {
		const { headers, echo } = await balancer.until("https://blog.example.com/", "app");
		expect([headers["x-frame-options"], echo?.headers["x-key"]]).toEqual(["DENY", "%[src] 'hidden'"]);
		await balancer.until("http://blog.example.com/", 308);
		await balancer.until("http://unlisted.example.com/", 404);
		expect(JSON.stringify(await balancer.report("blog.example.com", "blog"))).not.toContain("plain HTTP");
	});

	test("no protection is lost", async () => {
		await balancer.until("https://blog.example.com/admin", 404);
		await balancer.until("http://shop.example.com/", 503);
		await balancer.until("https://api.example.com/", "app");
		expect((await balancer.ask("https://api.example.com/")).status).toBe(429);
	});

	test("the routers in the file serve requests", async () => {
		const { echo } = await balancer.until("https://nas.example.com/v1/a?b", "app");
		expect([echo?.url, echo?.headers["x-forwarded-prefix"]]).toEqual(["/a?b", "/v1"]);
		expect((await balancer.ask("https://nas.example.com/v10")).echo?.url).toBe("/v10");
		expect((await balancer.until("https://old.example.com/a", 308)).headers.location).toBe("https://nas.example.com/a");

		await balancer.report("old.example.com", "traefik-router-old", ({ Problems }) => Problems.length === 0);
		const preflight = {
			method: "OPTIONS",
			headers: { origin: "https://a.test", "access-control-request-method": "PUT" },
		};
		const { headers } = await balancer.ask("https://nas.example.com/", preflight);

		expect([headers["access-control-allow-methods"], headers["access-control-allow-credentials"]]).toEqual([
			"GET",
			undefined,
		]);
	});

	test("users keep their passwords", async () => {
		const url = "https://staff.example.com/";
		const as = (pair: string) =>
			balancer.ask(url, { headers: { authorization: `Basic ${Buffer.from(pair).toString("base64")}` } });
		await balancer.until(url, 401);
		for (const pair of ["ada:a long pässword: with 30 bytes", "bob:secret", "eve:secret"]) {
			const { status, echo } = await as(pair);
			expect([pair, status, echo?.headers.authorization]).toEqual([pair, 200, undefined]);
		}
		for (const pair of ["ada:secret", "ada:", "bob:", "max:secret", "ada", `ada:${"x".repeat(9_000)}`])
			expect((await as(pair)).status).toBe(401);
	});

	test("a route with an exact path asks its login service without the prefix", async () => {
		const asked = new Promise((resolve) =>
			application.server.once("request", ({ headers }) => resolve(headers["x-forwarded-uri"])),
		);
		await balancer.until("https://notes.example.com/notes/up?a=1", "app");
		expect(await asked).toBe("/up?a=1");
		for (const path of ["/notes/up/", "/notes/up/x", "/notes/UP", "/notes/up;x"])
			expect([path, (await balancer.ask(`https://notes.example.com${path}`)).status]).toEqual([path, 404]);
	});

	test("the login service gets only the named headers", async () => {
		const asked = new Promise((resolve) =>
			application.server.once("request", ({ url, headers }) => resolve([url, headers.cookie, headers.accept])),
		);
		await balancer.until("https://login.example.com/", "app", { headers: { cookie: "a=1", accept: "*/*" } });
		expect(await asked).toEqual(["/check", "a=1", undefined]);
	});
});

test("replacing the user's set, several transactions and removing routes each need an option", async () => {
	const middlewares = Object.fromEntries(Array.from({ length: 130 }, (_, at) => [`m${at}`, { compress: {} }]));
	const many = write("many.yml", JSON.stringify({ http: { middlewares } }));
	await agent.client.kv.put("disco/routes/options/m0", "allow=lan");
	const before = await storedSets();
	expect(await run(many)).toEqual({ code: 1, text: expect.stringContaining("-replace") });
	expect(await run("-replace", many)).toEqual({ code: 1, text: expect.stringContaining("-split") });
	expect(await storedSets()).toEqual(before);
	expect(await run("-replace", "-split", "-prune", many)).toMatchObject({ code: 0 });
	expect(await storedSets()).toHaveLength(before.length + 129);
	expect(Object.keys((await agent.client.catalog.services()).value).join()).not.toContain("traefik-");
});
