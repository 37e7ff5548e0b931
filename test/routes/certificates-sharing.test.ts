import { X509Certificate } from "node:crypto";
import dns from "node:dns";
import { once } from "node:events";
import {
	copyFileSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	readFileSync,
	rmSync,
	statSync,
	writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { type CertificateSettings, type Certificates, createCertificates } from "../../balancer/certificates/index.ts";
import { createClient, kvText } from "../../client/index.ts";
import type { Clock } from "../../lib/env/index.ts";
import { Activity } from "../../lib/env/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { createKeyPair, signCertificate } from "../../lib/x509/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import { newHost } from "../support/addresses.ts";
import { consulProgram, type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { type Pebble, startPebble } from "../support/pebble.ts";
import { eventually, outcome } from "../support/programs.ts";

const agents = [
	{ name: "Consul", words: [consulProgram()] as const },
	{ name: "disco", words: discoWords },
];

describe.each(agents)("certificates that are shared through $name", ({ words }) => {
	const host = newHost();
	const dir = mkdtempSync(join(tmpdir(), "disco-certificates-"));
	const dnsServers = dns.getServers();
	const running: Certificates[] = [];
	let agent: DevAgent;
	let pebble: Pebble;
	let aheadMs = 0;
	/** This clock retries failed work sooner, and can jump into the future. */
	const clock: Clock = {
		...nodeClock,
		nowMs: () => Date.now() + aheadMs,
		after: (delayMs, callback) => nodeClock.after(delayMs === 2_000 ? 200 : delayMs, callback),
	};
	const keyFile = (name: string) => join(dir, "data", name, "routes.key");
	const acme = (more = {}) => ({ ...pebble, email: "test@example.com", httpPort: 5002, ...more });
	const start = async (
		name: string,
		hosts: readonly string[],
		more: Partial<CertificateSettings> = {},
		client = agent.client,
	) => {
		const dataDir = join(dir, "data", name);
		mkdirSync(dataDir, { recursive: true });
		const settings = { dataDir, keyFile: keyFile(name), dir: undefined, acme: undefined, ...more };
		const certificates = createCertificates(settings, {
			client,
			clock,
			activity: new Activity(clock),
			random: nodeRandom,
			log: silentLogger,
			onChange() {},
		});

		running.push(certificates);
		await certificates.start();
		void certificates.run(new AbortController().signal);
		certificates.setHosts(new Set(hosts));

		return certificates;
	};
	const certificateOf = (certificates: Certificates, name: string) =>
		eventually(`a certificate for ${name}`, () => {
			const { certificates: found, problems } = certificates.state();
			if (problems.has(name)) throw new Error(problems.get(name));
			return found.get(name);
		});
	const problemOf = (certificates: Certificates, name: string, text: string) =>
		eventually(`the problem of ${name}`, () => expect(certificates.state().problems.get(name)).toContain(text) ?? true);
	const stored = async () =>
		(await agent.client.kv.list(routeKeys.state)).value.filter(({ Key }) => !Key.includes("/lock"));
	const localRoot = async () => String((await agent.client.kv.raw(routeKeys.localAuthority)).value);
	const verify = (root: string, pem: string) => {
		writeFileSync(join(dir, "root.pem"), root);
		writeFileSync(join(dir, "leaf.pem"), pem);
		return outcome("openssl", ["verify", "-x509_strict", "-purpose", "sslserver", "-CAfile", "root.pem", "leaf.pem"], {
			cwd: dir,
		});
	};

	beforeAll(async () => {
		[agent, pebble] = await Promise.all([startDevAgent(words, host), startPebble({ host, dir, httpPort: 5002 })]);
		dns.setServers([pebble.dnsServer]);
	});
	afterEach(async () => {
		await Promise.all(running.splice(0).map((each) => each.close()));
		await agent.client.kv.delete(routeKeys.state, { recurse: true });
		rmSync(join(dir, "data"), { recursive: true });
		aheadMs = 0;
	});
	afterAll(async () => {
		dns.setServers(dnsServers);
		await Promise.all([agent?.stop(), pebble?.stop()]);
		rmSync(dir, { recursive: true });
	});

	test("balancers that start together share one local CA, which can sign only for local names", async () => {
		const hosts = ["shop.localhost", "*.shop.test", `${"a".repeat(60)}.db.internal`];
		const shared = { keyFile: keyFile("a") };
		const both = await Promise.all([start("a", hosts), start("b", hosts, shared)]);

		for (const each of both) {
			for (const name of hosts) {
				const { pem, source } = await certificateOf(each, name);
				expect([source, new X509Certificate(pem).subjectAltName]).toEqual(["local", `DNS:${name}`]);
				expect(await verify(await localRoot(), pem)).toMatchObject({ exitCode: 0 });
			}
		}

		expect(statSync(keyFile("a")).mode & 0o777).toBe(0o600);
		const { privateKey } = JSON.parse(readFileSync(join(dir, "data/a/shared-keys/local-authority.json"), "utf8")).value;
		const ca = { certificate: await localRoot(), privateKey };

		for (const names of [{ dnsNames: ["bank.example.com"] }, { ipAddresses: ["192.0.2.1"] }]) {
			const request = {
				publicKey: createKeyPair().publicKey,
				subject: { commonName: "x", ...names },
				days: 1,
				nowMs: Date.now(),
			};
			expect((await verify(ca.certificate, signCertificate(ca, request))).stderr).toContain("subtree violation");
		}
	});

	test("one more local host has its certificate immediately, others keep theirs, and all are renewed", async () => {
		const hosts = Array.from({ length: 60 }, (_, index) => `app${index}.test`);
		const balancer = await start("a", hosts);
		await certificateOf(balancer, "app59.test");

		const before = balancer.state();
		balancer.setHosts(new Set([...hosts.slice(1), "new.test"]));
		const { certificates } = balancer.state();
		expect([certificates.has("new.test"), certificates.has("app0.test"), before.certificates.has("new.test")]).toEqual([
			true,
			false,
			false,
		]);

		const first = before.certificates.get("app1.test");
		expect(certificates.get("app1.test")).toBe(first);
		aheadMs = 21 * 86_400_000;
		await eventually(
			"the renewal",
			() => (balancer.state().certificates.get("app1.test")?.notAfterMs ?? 0) > (first?.notAfterMs ?? 0),
		);
	});

	test("a missing, damaged or wrong secret is reported and replaces nothing, and the right one is noticed", async () => {
		const hosts = ["shop.test", "*.secret.example.com"];
		const first = await start("a", hosts, { acme: acme() });
		const { pem } = await certificateOf(first, "*.secret.example.com");
		await eventually("the end of the work", async () => (await agent.client.session.list()).value.length === 0);

		const before = await stored();
		expect(before.map(kvText).join()).not.toContain("PRIVATE KEY");
		const second = await start("b", hosts, { acme: acme() });
		await problemOf(second, "shop.test", "routes.key is missing; copy the first balancer's key file");
		expect(existsSync(keyFile("b"))).toBe(false);

		writeFileSync(keyFile("b"), "secret\n");
		await problemOf(second, "shop.test", "must contain one line with 32 bytes in base64");
		writeFileSync(keyFile("b"), Buffer.alloc(32, 1).toString("base64"));
		await problemOf(
			second,
			"*.secret.example.com",
			"contains a different secret from the one that the other balancers use",
		);

		expect(second.state()).toMatchObject({ certificates: new Map(), thumbprint: first.state().thumbprint });
		expect(await stored()).toEqual(before);
		writeFileSync(keyFile("b"), `\uFEFF${readFileSync(keyFile("a"), "utf8").trim()}\r\n`);
		expect((await certificateOf(second, "*.secret.example.com")).pem).toBe(pem);
	});

	test("the copies on disk serve without the agent, and return to an agent that has lost them", async () => {
		const hosts = ["shop.test", "*.copy.example.com"];
		const first = await start("a", hosts, { acme: acme() });
		const { pem } = await certificateOf(first, "*.copy.example.com");
		const root = await localRoot();
		await first.close();
		const absent = createClient({ address: `${host}:1` });
		const alone = await start("a", [...hosts, "new.example.com"], { acme: acme() }, absent);
		expect(alone.state().certificates.get("*.copy.example.com")?.pem).toBe(pem);
		expect(await verify(root, alone.state().certificates.get("shop.test")?.pem ?? "")).toMatchObject({ exitCode: 0 });
		await problemOf(alone, "new.example.com", "cannot reach the agent");
		await alone.close();
		absent.close();

		const counts = pebble.counts();
		await agent.client.kv.delete(routeKeys.state, { recurse: true });
		await start("a", hosts, { acme: acme() });
		await eventually("the certificate", async () => (await stored()).some(({ Key }) => Key.includes("/certificates/")));
		mkdirSync(join(dir, "data/b"));
		copyFileSync(keyFile("a"), keyFile("b"));
		expect((await certificateOf(await start("b", hosts, { acme: acme() }), "*.copy.example.com")).pem).toBe(pem);
		expect([await localRoot(), pebble.counts()]).toEqual([root, counts]);
	});

	test("a CA outage removes nothing, an expired certificate is reported, and an unwanted one is cleaned up", async () => {
		const name = "*.old.example.com";
		const first = await start("a", [name], { acme: acme() });
		const certificate = await certificateOf(first, name);
		await first.close();

		const balancer = await start("a", [name], { acme: acme({ directory: `https://${host}:1/dir` }) });
		await problemOf(balancer, name, `cannot reach the CA at ${host}:1`);
		expect(balancer.state().certificates.get(name)).toEqual(certificate);

		aheadMs = 91 * 86_400_000;
		await problemOf(balancer, name, "its certificate expired on");
		balancer.setHosts(new Set());

		await eventually("the removal", async () => {
			aheadMs += 86_400_000;
			return (
				!(await stored()).some(({ Key }) => Key.includes(name)) &&
				!existsSync(join(dir, "data/a/ordered/+.old.example.com.json"))
			);
		});
	});

	test("reports the CA's reason if only the balancer's own check passes", async ({ onTestFinished }) => {
		const name = "firewall.example.com";
		let balancer: Certificates | undefined;
		// Pebble connects to a different port, which is closed.
		const server = createServer(({ url = "" }, response) =>
			response.end(`${basename(url)}.${balancer?.state().thumbprint}`),
		);

		onTestFinished(() => void server.close());
		await once(server.listen(5003, host), "listening");
		await pebble.resolve(name, host);

		const { orders } = pebble.counts();
		balancer = await start("a", [name], { acme: acme({ httpPort: 5003 }) });
		await problemOf(balancer, name, "the CA could not validate the host: ");
		expect(balancer.state().problems.get(name)).toMatch(/connection refused; the next attempt is at /);

		await eventually("the order in Pebble's log", () => pebble.counts().orders === orders + 1);
	});

	test("a host that cannot be ordered says why", async () => {
		const plain = await start("a", ["shop.example.com"]);
		await problemOf(plain, "shop.example.com", "without -acme-email");
		const shared = { keyFile: keyFile("a") };
		const hosts = ["*.example.com", "192.0.2.1", "absent.example.com"];
		const balancer = await start("b", hosts, { ...shared, acme: acme({ dnsCommand: undefined }) });
		await problemOf(balancer, "*.example.com", "a wildcard needs -acme-dns-command");
		await problemOf(balancer, "192.0.2.1", "cannot be ordered for IP addresses");
		await problemOf(balancer, "absent.example.com", "has no address in DNS");
		await balancer.close();

		const failing = await start("c", ["*.example.com"], {
			...shared,
			acme: acme({ dnsCommand: "TOKEN=hidden false" }),
		});
		await problemOf(failing, "*.example.com", "-acme-dns-command failed");
		expect((await stored()).map(kvText).join()).not.toContain("hidden");
	});
});
