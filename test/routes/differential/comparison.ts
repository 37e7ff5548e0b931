import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { freePort } from "../../agent/support.ts";
import { type Background, background, whileRunning } from "../../support/programs.ts";
import { programPath } from "../../support/tools.ts";
import { useMachines } from "../machines.ts";
import { newDir, send, writeCertificate } from "../support.ts";
import { type Client, clients } from "./clients.ts";
import { type Difference, documented } from "./differences.ts";
import { type Exchange, exchanges } from "./exchanges.ts";
import { createRecorders, type Facts, Recording } from "./recorder.ts";

interface Combination {
	readonly way: string;
	readonly backend: string;
}

/** Selects each request path and each kind of backend at least once, which shows every documented difference. */
export const isBasicCombination = ({ way, backend }: Combination) =>
	way === "direct" || backend === "http" || (way === "linked" && backend === "https-2");

/** Returns the names of the differences that the manual lists. */
export function readManualRows(): readonly string[] {
	const [, section = ""] = readFileSync("docs/internals/proxying.md", "utf8").split("## Differences from Traefik");
	return [...section.matchAll(/^\| (.+?) \|/gm)].map(([, row = ""]) => row).slice(1);
}

/**
 * Declares tests that send the same requests through the real Traefik and through disco, and compare what the
 * application and the client receive. Returns a set to which the tests add the name of each difference that they find.
 */
export function compareWithTraefik(isTested: (combination: Combination) => boolean): ReadonlySet<string> {
	const { m1, m2, network } = useMachines();
	const [host, visitor, proxy] = [`${network}.2`, `${network}.3`, `${network}.4`];
	const dir = newDir();
	const { ca, ...pair } = writeCertificate(join(dir.path, "certificates"), ["*.example.com"]);
	m1.flags = [`-certificates=${dir.path}/certificates`];
	m2.flags = [...m1.flags, `-trusted-proxies=${proxy}`];

	const ways = [
		{ way: "direct", entrance: m1, machine: m1, localAddress: visitor },
		{ way: "trusted", entrance: m2, machine: m2, localAddress: proxy },
		{ way: "compressed", entrance: m2, machine: m2, localAddress: visitor },
		{ way: "linked", entrance: m1, machine: m2, localAddress: visitor },
	];

	let recording = new Recording({});
	const recorders = createRecorders(pair, () => recording);
	const sites = ways
		.flatMap((way) => Object.entries(recorders).map(([backend, server]) => ({ ...way, backend, server })))
		.filter(isTested)
		.map((site) => ({
			...site,
			id: `${site.way}-${site.backend}`,
			name: `${site.way}-${site.backend}.example.com`,
			protocol: site.backend.replace(/-.*/, ""),
		}));
	let traefik: Background & { host: string; httpPort: number; httpsPort: number };

	beforeAll(async () => {
		for (const server of Object.values(recorders)) await once(server.listen(0, host), "listening");
		traefik = await startTraefik();

		await Promise.all(
			sites.map(({ machine, id, name, server, protocol, way }) =>
				machine.run(
					id,
					{ Address: host, Port: (server.address() as AddressInfo).port },
					{
						route: `${name},http://${name}`,
						route_protocol: protocol,
						// The application records every request as part of the current exchange.
						route_probe: "false",
						route_2_probe: "false",
						route_compress: String(way === "compressed"),
						route_2: `${name}/MyApp,http://${name}/MyApp`,
						route_2_protocol: protocol,
						route_2_rewrite: "/",
					},
				),
			),
		);

		const question = { ca, headers: { "content-type": "application/grpc" } };
		for (const { entrance, name } of sites) {
			for (const each of [traefik, entrance.balancer]) {
				const isServed = async () =>
					(await send(each, `https://${name}/MyApp`, question)).status === 200 &&
					"request header x-forwarded-prefix" in recording.facts;
				await whileRunning([each], name, isServed);
			}
		}
		await Promise.all([m1, m2].map(({ balancer }) => balancer.oldWorkersEnded()));
	});
	afterAll(async () => {
		await traefik?.stop("SIGKILL");
		for (const server of Object.values(recorders)) server.close();
		dir.remove();
	});

	const cases = sites.flatMap((site) => (["HTTP/1.1", "HTTP/2"] as const).map((client) => ({ ...site, client })));
	const seen = new Set<string>();

	test.each(cases)("$client to $backend, $way", async ({ way, backend, client, entrance, name, localAddress }) => {
		const viaDisco = clients[client]({ ...entrance.balancer, name, localAddress, ca });
		const viaTraefik = clients[client]({ ...traefik, name, localAddress, ca });
		for (const each of [viaDisco, viaTraefik]) onTestFinished(() => each.close());

		const differences: Difference[] = [];
		for (const [title, exchange] of Object.entries(exchanges)) {
			if ((exchange.client ?? client) !== client || !accepts(backend, title)) continue;

			const ours = await observe(viaDisco, title, exchange);
			const theirs = await observe(viaTraefik, title, exchange);
			for (const fact of differingFacts(ours, theirs))
				differences.push({ way, backend, client, exchange: title, fact, ours: ours[fact], theirs: theirs[fact] });
		}

		const rowOf = (difference: Difference) => Object.keys(documented).find((row) => documented[row]?.(difference));
		for (const difference of differences) seen.add(rowOf(difference) ?? "");
		expect(differences.filter((difference) => rowOf(difference) === undefined)).toEqual([]);
	});

	/** Runs an exchange. It fails if one side never sees that the other has closed its connection. */
	async function observe(client: Client, title: string, exchange: Exchange): Promise<Facts> {
		recording = new Recording(exchange);
		const closed = exchange.abort?.startsWith("client") ? once(recording, "application closed") : undefined;

		const expired = once(AbortSignal.timeout(20_000), "abort").then(() => "still open");
		const outcome = await Promise.race([Promise.all([client.send(recording), closed]), expired]);
		expect(outcome, `${title}: ${JSON.stringify(recording.facts)}`).not.toBe("still open");
		return recording.facts;
	}

	async function startTraefik() {
		const services = sites.map(({ id, protocol, server }) => {
			const url = `${protocol}://${host}:${(server.address() as AddressInfo).port}`;
			return [id, { loadBalancer: { servers: [{ url }] } }];
		});
		const routers = sites.flatMap(({ id: service, name, way }) => [
			[service, { service, rule: `Host(\`${name}\`)`, middlewares: way === "compressed" ? ["compress"] : undefined }],
			[`${service}-path`, { service, rule: `Host(\`${name}\`) && PathPrefix(\`/MyApp\`)`, middlewares: ["strip"] }],
		]);
		const middlewares = { compress: { compress: {} }, strip: { stripPrefix: { prefixes: ["/MyApp"] } } };
		const http = { routers: Object.fromEntries(routers), services: Object.fromEntries(services), middlewares };

		const [file, pem] = [join(dir.path, "dynamic.yaml"), join(dir.path, "certificates", "site.pem")];
		writeFileSync(file, JSON.stringify({ http, tls: { certificates: [{ certFile: pem, keyFile: pem }] } }));

		const ports = { web: await freePort(host), websecure: await freePort(host) };
		const args = [
			"--global.checkNewVersion=false",
			"--global.sendAnonymousUsage=false",
			...Object.entries(ports).flatMap(([name, port]) => [
				`--entryPoints.${name}.address=${host}:${port}`,
				`--entryPoints.${name}.forwardedHeaders.trustedIPs=${proxy}`,
			]),
			"--entryPoints.websecure.http.tls=true",
			"--serversTransport.insecureSkipVerify=true",
			`--providers.file.filename=${file}`,
		];
		return {
			...background(programPath("traefik"), args, { cwd: dir.path }),
			host,
			httpPort: ports.web,
			httpsPort: ports.websecure,
		};
	}

	return seen;
}

/**
 * gRPC needs HTTP/2, and an upgrade needs HTTP/1.1. One page shows what other requests get from a server with only TLS
 * and HTTP/2.
 */
function accepts(backend: string, title: string): boolean {
	if (title.startsWith("gRPC")) return backend !== "http" && backend !== "https-1";
	if (backend === "https-2") return title === "page";
	return backend !== "h2c" || !/^(?:upgrade|offer)/.test(title);
}

/** Returns the facts that differ, omitting those that merely follow from another difference. */
function differingFacts(ours: Facts, theirs: Facts): readonly string[] {
	if (ours["status"] !== theirs["status"]) return ["status"];

	const followsFromVersion = /^spelling of request|^request header (?::|host$|transfer-encoding$)/;
	return Object.keys({ ...ours, ...theirs })
		.filter((fact) => ours[fact] !== theirs[fact])
		.filter((fact) => !fact.startsWith("spelling") || (fact in ours && fact in theirs))
		.filter((fact) => ours["version"] === theirs["version"] || !followsFromVersion.test(fact));
}
