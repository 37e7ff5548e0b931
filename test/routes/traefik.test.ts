/**
 * Gives the same generated labels to the real Traefik and to disco with the real HAProxy, and sends both the same
 * requests. Traefik reads the labels as tags from the agent's catalog, with the parser that it uses for Docker.
 * `PROPERTY_SEED=N` selects other set-ups.
 */
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, Agent as HttpAgent, request as httpRequest } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Client } from "../../client/index.ts";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { parseContainer } from "../../registrator/docker/container.ts";
import { parseTraefikSettings, type TraefikSettings } from "../../registrator/importers/index.ts";
import { servicesFromContainer } from "../../registrator/mapping/services-from-container.ts";
import { inspectResponse } from "../../registrator/testing/containers.ts";
import { plainMapping } from "../../registrator/testing/mapping.ts";
import { freePort, start, startAgent } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { isExploring } from "../support/long.ts";
import { background, whileRunning } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { type Application, newDir, register, startApplication, startBalancer, writeCertificate } from "./support.ts";
import { moveToFile, type Request, randomRequest, randomSetUp } from "./traefik-set-ups.ts";

/** The password is "secret". */
const staff = "ada:$6$saltsalt$TVLlQcbpFVof5W3Yz4DTP6gRstiNuHwwTt6GLc1E5n0U0aDehy0S5knV8wiOQSpT0Y77vwPZN.Pq.H91p5hVO1";
const firstSeed = Number(process.env["PROPERTY_SEED"] ?? 1);
const seeds = Array.from({ length: isExploring ? 20 : 1 }, (_, at) => firstSeed + at);
const setUpCount = 40;
const requestsEach = isExploring ? 150 : 60;

const cases = seeds.flatMap((seed) => ["labels", "files"].map((source) => ({ seed, source })));
const timeout = 300_000;

test.each(cases)("disco serves no request that Traefik refuses (%j)", { timeout }, async ({ seed, source }) => {
	const network = newNetwork();
	const [host, office, stranger] = [`${network}.1`, `${network}.2`, `${network}.3`];
	const dir = newDir();
	onTestFinished(dir.remove);
	const agent = await startAgent(host);
	onTestFinished(() => agent.kill("SIGKILL"));
	const applications = await Promise.all(["0", "1", "2"].map((name) => startApplication(host, name)));
	for (const application of applications) onTestFinished(application.close);
	const loginUrl = await startLogin(agent.client);
	const imports = source === "files";

	const random = fakeRandom(seed);
	// An import has one entry point for HTTPS.
	const setUps = Array.from({ length: setUpCount }, (_, at) => randomSetUp(random, at, { office, loginUrl })).filter(
		({ entryPoint }) => !imports || entryPoint === "websecure",
	);
	const http = { middlewares: { elsewhere: { ipAllowList: { sourceRange: ["192.0.2.0/24"] } } } };
	const ready = { "traefik.http.routers.ready.rule": "Host(`ready.example.com`)" };
	const drafts = [...setUps, { containers: [ready] }].flatMap(({ containers }, number) =>
		containers.flatMap((labels, at) => {
			const [name, application] = [`c${number}-${at}`, applications[at] as Application];
			const url = `http://${host}:${application.Port}`;
			const target = labels === ready ? undefined : [url, url, "@consulcatalog"][Math.floor(random.next() * 5)];
			const left = imports ? moveToFile(labels, http, name, target) : labels;
			const port = { [`traefik.http.services.${name}.loadbalancer.server.port`]: String(application.Port) };
			return imports && target === url
				? []
				: { name, application, labels: { "traefik.enable": "true", ...left, ...port } };
		}),
	);
	let variables = { DISCO_TRAEFIK_RULE_SYNTAX: "v3" };
	if (imports) {
		const [file, inspection] = [join(dir.path, "imported.yml"), join(dir.path, "containers.json")];
		const text = JSON.stringify({ http, entryPoints: { websecure: { http: { tls: {} } } }, providers: { docker: {} } });
		writeFileSync(file, text.replaceAll("@consulcatalog", "@docker"));
		writeFileSync(inspection, JSON.stringify([...drafts, { name: "proxy", image: "traefik:v3" }].map(inspectResponse)));
		const command = start(["routes", "import", "traefik", `-http-addr=${agent.httpAddress}`, file, inspection]);
		expect(await command.ended, command.output()).toBe(0);
		variables = Object.fromEntries(
			[...command.output().matchAll(/^ {2}(DISCO_\w+)=(.*)$/gm)].map((line) => line.slice(1)),
		);
		expect(variables).toHaveProperty("DISCO_TRAEFIK_ROUTERS");
	} else await agent.client.kv.put("disco/routes/users/staff", staff);
	for (const draft of drafts) await registerContainer(agent.client, draft, parseTraefikSettings(variables));
	const certificates = join(dir.path, "certificates");
	const { ca } = writeCertificate(
		certificates,
		setUps.map(({ domain }) => `*.${domain}`),
	);
	const balancer = await startBalancer({
		host,
		agent: agent.httpAddress,
		dataDir: join(dir.path, "data"),
		args: [`-certificates=${certificates}`],
	});
	onTestFinished(() => balancer.stop());
	const traefik = await startTraefik(host, agent.httpAddress, dir.path, http);
	const ask = createRequester({ host, ca, office, stranger });
	const probe = {
		scheme: "http",
		host: "ready.example.com",
		path: "/",
		method: "GET",
		isInOffice: false,
		headers: {},
	} as const;
	for (const port of [traefik.ports.web, balancer.httpPort]) {
		await whileRunning([traefik, balancer], "the routes", async () => (await ask(port, probe)) === "0");
	}

	const counts = { routers: 0, requests: 0, byTraefik: 0, byBoth: 0, bySameContainer: 0 };
	const opened: object[] = [];
	for (const setUp of setUps) {
		const labels = setUp.containers.map((each) => Object.entries(each).filter(([key]) => key.includes(".routers.")));
		counts.routers += labels.flat().filter(([key]) => key.endsWith(".rule")).length;
		const wrong: Request[] = [];
		for (let count = 0; count < requestsEach; count++) {
			const request = randomRequest(random, setUp);
			const isPlain = request.scheme === "http";
			const [theirs, ours] = await Promise.all([
				ask(traefik.ports[isPlain ? "web" : setUp.entryPoint], request),
				ask(isPlain ? balancer.httpPort : balancer.httpsPort, request),
			]);
			counts.requests++;
			if (theirs !== undefined) counts.byTraefik++;
			if (ours === undefined) continue;
			if (theirs === undefined) wrong.push(request);
			else counts.byBoth++;
			if (theirs === ours) counts.bySameContainer++;
		}
		if (wrong.length > 0)
			opened.push({
				entryPoint: setUp.entryPoint,
				labels: labels.map((each) => each.map((pair) => pair.join("="))),
				request: wrong[0],
			});
	}
	console.log(`${source}, seed ${seed}: ${JSON.stringify(counts)}`);
	expect(opened).toEqual([]);
	// The test must not pass if the translation disables every route, or if Traefik has dropped the containers.
	expect(counts.byTraefik / counts.requests).toBeGreaterThan(0.1);
	expect(counts.bySameContainer / counts.byTraefik).toBeGreaterThan(0.3);
});

/**
 * Starts a forward auth service that admits one cookie, and every request under /api. It is named localhost, because
 * Traefik resolves the same name that disco looks up in the catalog.
 */
async function startLogin(client: Client): Promise<string> {
	const server = createServer(({ headers }, response) => {
		const isAdmitted = headers.cookie === "session=ada" || /^\/api\/\w+$/.test(String(headers["x-forwarded-uri"]));
		response.writeHead(isAdmitted ? 200 : 401, { "remote-user": "ada" }).end();
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => server.close().closeAllConnections());
	const { port } = server.address() as AddressInfo;
	await register(client, "localhost", { Address: "127.0.0.1", Port: port }, {});
	return `http://localhost:${port}/check`;
}

/** Registers the registrator's translation as Meta, and the labels themselves as tags. */
async function registerContainer(
	client: Client,
	{ name, labels, application }: { name: string; labels: Readonly<Record<string, string>>; application: Application },
	traefik: TraefikSettings,
): Promise<void> {
	const options = { ...plainMapping, internal: true, explicit: true, dialects: ["traefik"], traefik } as const;
	const [service] = servicesFromContainer(
		parseContainer(inspectResponse({ name, labels })),
		undefined,
		"",
		options,
	).services;
	const tags = Object.entries(labels).map((pair) => pair.join("="));
	await register(client, name, application, service?.meta ?? {}, tags);
}

async function startTraefik(host: string, agent: string, dir: string, http: object) {
	const pem = join(dir, "certificates", "site.pem");
	const dynamic = join(dir, "dynamic.yaml");
	writeFileSync(dynamic, JSON.stringify({ tls: { certificates: [{ certFile: pem, keyFile: pem }] }, http }));

	const ports = { web: await freePort(host), websecure: await freePort(host), https: await freePort(host) };
	const cwd = join(dir, "traefik");
	mkdirSync(cwd);

	const args = [
		"--global.checkNewVersion=false",
		"--global.sendAnonymousUsage=false",
		...Object.entries(ports).map(([name, port]) => `--entryPoints.${name}.address=${host}:${port}`),
		"--entryPoints.websecure.http.tls=true",
		`--providers.file.filename=${dynamic}`,
		`--providers.consulCatalog.endpoint.address=${agent}`,
		"--providers.consulCatalog.exposedByDefault=false",
		"--providers.consulCatalog.refreshInterval=1h",
	];
	const running = background(programPath("traefik"), args, { cwd });

	onTestFinished(() => running.stop("SIGKILL"));
	return { ...running, ports };
}

/**
 * Returns a function that sends a request on a keep-alive connection. It returns the name of the application, or
 * undefined if none responded.
 */
function createRequester({
	host,
	ca,
	office,
	stranger,
}: Readonly<Record<"host" | "ca" | "office" | "stranger", string>>) {
	const agents = { http: new HttpAgent({ keepAlive: true }), https: new HttpsAgent({ keepAlive: true, ca }) };
	for (const agent of Object.values(agents)) onTestFinished(() => agent.destroy());
	return async (port: number, { scheme, host: name, path, method, isInOffice, headers }: Request) => {
		const options = { host, port, path, method, agent: agents[scheme], localAddress: isInOffice ? office : stranger };
		const send = scheme === "http" ? httpRequest : httpsRequest;
		const request = send({ ...options, servername: name, headers: { host: name, ...headers } }).end();
		try {
			const [response] = await once(request, "response");
			const text = Buffer.concat(await response.toArray()).toString();
			return response.statusCode === 200 ? (JSON.parse(text).instance as string) : undefined;
		} catch (error) {
			// HAProxy rejects the handshake for a host without an HTTPS route.
			if (/unrecognized name/.test(String(error))) return undefined;
			throw error;
		}
	};
}
